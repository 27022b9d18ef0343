package wire_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// A release stands for one message type, whose fields differ with T.
type release[T any] struct{ Body T }

// readStored encodes before, and decodes it as a message of the type of after.
func readStored(t *testing.T, before, after any) (any, error) {
	t.Helper()
	_, payload, err := newTypes(t, before).Encode(before)
	require.NoError(t, err)
	types := newTypes(t, after)
	name, _, err := types.Encode(after)
	require.NoError(t, err)
	return wire.DecodeStored(types, name, payload)
}

func TestDecodeStored_RefusesARenamedField(t *testing.T) {
	type (
		cents   struct{ Cents float64 }
		amount  struct{ Amount float64 }
		omitted struct {
			Amount float64 `json:",omitempty"`
		}
		hiddenCents  struct{ cents int }
		hiddenAmount struct{ amount int }
		beside       struct {
			Cents float64
			Body  struct{}
		}
	)
	for name, tt := range map[string]struct{ before, after any }{
		"a field":          {&cents{1}, &amount{}},
		"an omitted field": {cents{1}, omitted{}},
		"in a collection":  {release[map[int][]*cents]{map[int][]*cents{1: {nil, {1}}}}, release[map[int][]*amount]{}},
		"moved":            {beside{Cents: 1}, release[cents]{}},
		"unexported":       {hiddenCents{1}, hiddenAmount{amount: 0}},
		"without JSON":     {cents{math.Inf(1)}, amount{}},
	} {
		_, err := readStored(t, tt.before, tt.after)
		require.ErrorIs(t, err, wire.ErrMalformed, name)
		assert.Regexp(t, "unknown field [Cc]ents", err.Error(), name)
	}
}

func TestDecodeStored_AcceptsOtherChanges(t *testing.T) {
	type (
		short struct {
			ID   int
			Note string
		}
		long struct {
			ID    int
			Note  string
			Extra any
		}
		other   struct{ ID, Count int }
		respelt struct {
			Key  int `json:"id"`
			Note string
		}
	)
	for name, tt := range map[string]struct{ before, want any }{
		"an added field":       {short{ID: 1}, long{ID: 1}},
		"a removed field":      {long{ID: 1, Extra: 2}, short{ID: 1}},
		"a zero field renamed": {short{ID: 1}, other{ID: 1}},
		"the same JSON name":   {long{ID: 1, Extra: "a"}, respelt{Key: 1}},
	} {
		got, err := readStored(t, tt.before, tt.want)
		require.NoError(t, err, name)
		assert.Equal(t, tt.want, got, name)
	}
}
