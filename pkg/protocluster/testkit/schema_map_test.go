package testkit_test

import (
	"encoding/json"
	"maps"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/state"
)

func TestCheckSchema_GuidesTheChangeToAMap(t *testing.T) {
	type (
		ordinary      struct{ Rooms map[string]*roomV1 }
		inRows[V any] struct{ Rooms state.Map[string, V] }
	)
	last := state.Type[inRows[roomV1]]{Version: 2, Lift: func(_ int, data []byte, h *inRows[roomV1]) error { return json.Unmarshal(data, h) }}
	first := last
	first.Lower = func(h *inRows[roomV1]) any { return ordinary{maps.Collect(h.Rooms.All())} }

	const refused = `would break(?s:.*)\.Rooms changed to or from a state.Map(?s:.*)Version to 2 with a Lift and a Lower`
	assert.Regexp(t, refused, checkSchema(t, plain[inRows[roomV1]](), recordAll(t, plain[ordinary]()), ""))
	assert.Regexp(t, refused, checkSchema(t, plain[ordinary](), recordAll(t, plain[inRows[roomV1]]()), ""))
	assert.Empty(t, checkSchema(t, storing(last), recordAll(t, plain[ordinary](), storing(first)), "1"))
	assert.Contains(t, checkSchema(t, plain[inRows[roomV2]](), recordAll(t, plain[inRows[roomV1]]()), ""),
		"takes two releases, because its struct is in a list or a map")
}
