package wire_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

func TestCauses_CycleErrorKeepsItsTypeButNotItsOutcome(t *testing.T) {
	types := newTypes(t)
	want := &actor.CycleError{Actors: []string{"user/a", "user/b\nc", "user/a"}}
	var err error = &actor.ReplyError{Err: fmt.Errorf("checkout: %w", want)}

	for range 2 { // the second node passes the error on
		name, payload, failed := types.Encode(err)
		require.NoError(t, failed)
		message, failed := types.Decode(name, payload)
		require.NoError(t, failed)
		err, _ = message.(error)

		var got *actor.CycleError
		require.ErrorAs(t, err, &got)
		assert.Equal(t, want, got)
		require.NotErrorIs(t, err, actor.ErrNotDelivered)
	}
}
