package gateway

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// There are more messages than slots, and all have the same length, so each overwrites the last in the reused buffer.
func TestJSONCache_NeverReturnsAnotherMessage(t *testing.T) {
	for size, slots := range map[int]int{10: cacheSlots, 20_000: largeSlots} {
		cache := newJSONCache()
		for i := range 4 * slots {
			text := fmt.Sprintf("%0*d", size, i)
			json, err := cache.marshal(wrapperspb.String(text))
			require.NoError(t, err)
			require.Equal(t, `"`+text+`"`, string(json))
		}
	}
}

func TestJSONCache_DistinguishesTypesWithTheSameEncoding(t *testing.T) {
	cache := newJSONCache()
	_, err := cache.marshal(wrapperspb.Int32(1))
	require.NoError(t, err)
	json, err := cache.marshal(wrapperspb.Bool(true))
	require.NoError(t, err)
	assert.Equal(t, "true", string(json))
}
