package gateway

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

func TestJSONCache_SharesAllButHugeMessages(t *testing.T) {
	for size, shared := range map[int]bool{100: true, 20_000: true, 300_000: false} {
		cache, text := newJSONCache(), strings.Repeat("x", size)
		first, err := cache.marshal(wrapperspb.String(text))
		require.NoError(t, err)
		second, err := cache.marshal(wrapperspb.String(text))
		require.NoError(t, err)
		assert.Equal(t, `"`+text+`"`, string(second))
		assert.Equal(t, shared, &first[0] == &second[0], "%d bytes", size)
	}
}
