package wire_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

func TestRaw_IsSentUnchanged(t *testing.T) {
	types, err := wire.NewTypes()
	require.NoError(t, err)
	name, payload, err := types.Encode(&wire.Raw{Type: "unknown.Type", Payload: []byte{0xff, 0}})
	require.NoError(t, err)
	assert.Equal(t, "unknown.Type", name)
	assert.Equal(t, []byte{0xff, 0}, payload)
}
