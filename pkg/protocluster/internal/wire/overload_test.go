package wire_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

func TestFailure_Overloaded(t *testing.T) {
	f := wire.PackFailure(&actor.RejectedError{Reason: actor.ErrOverloaded, RetryAfter: time.Second})
	require.ErrorIs(t, wire.UnpackFailure(f), actor.ErrOverloaded)

	f.Overloaded = false // without the field, the mailbox is full
	var rejected *actor.RejectedError
	require.ErrorAs(t, wire.UnpackFailure(f), &rejected)
	require.ErrorIs(t, rejected, actor.ErrMailboxFull)
	require.NotErrorIs(t, rejected, actor.ErrOverloaded)
	assert.Equal(t, time.Second, rejected.RetryAfter)
}
