package persistence_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestNormalize_WaitingCallKeepsAValueThatIsMovedAndThenCopied(t *testing.T) {
	type scores struct {
		Best, Current, Previous *int
		Message                 *wrapperspb.Int32Value // makes encode look for aliases, so that the move needs no normalizing
	}
	statefixture.RunScript(t, func(s statefixture.Script) {
		do := func(f func(*scores)) { s.Do(func(ctx actor.Context) { f(state.Of[scores](ctx)) }) }
		do(func(sc *scores) { sc.Current = new(1) })
		s.Do(func(ctx actor.Context) {
			score := state.Of[scores](ctx).Current
			ctx.ReenterAfter(ctx.System().NewFuture(time.Second), func(any, error) { *score = 7 })
		})
		do(func(sc *scores) { sc.Previous, sc.Current = sc.Current, nil })
		do(func(sc *scores) { sc.Best = sc.Previous })
		testkit.Advance(2 * time.Second)

		do(func(sc *scores) {
			assert.Equal(s, &scores{Best: new(7), Previous: new(7)}, sc)
			assert.NotSame(s, sc.Best, sc.Previous)
		})
	}, statefixture.Scripted(nil, state.Keep(memory.New(), state.Type[scores]{})))
}
