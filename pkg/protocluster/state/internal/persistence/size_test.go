package persistence_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// resize returns a step that gives the JSON of the state the given size.
func resize(size int) statefixture.Step {
	return func(ctx actor.Context) { *state.Of[string](ctx) = strings.Repeat("x", size-len(`""`)) }
}

func TestWithMaxSize(t *testing.T) {
	store := memory.New()
	run := func(limit int, f func(statefixture.Script)) int {
		statefixture.RunScript(t, f, statefixture.Scripted(nil, state.Keep(store, state.Type[string]{}), state.WithMaxSize(limit)))
		return len(statefixture.Record(t, store, statefixture.Ada()).State.JSON)
	}

	assert.Equal(t, 100, run(100, func(s statefixture.Script) {
		s.Do(resize(100))
		err := s.Try(resize(101))
		require.ErrorIs(s, err, state.ErrRefused)
		require.ErrorContains(s, err, "101 bytes, but its limit is 100")
	}))
	assert.Equal(t, 90, run(50, func(s statefixture.Script) { // the stored state exceeds the limit
		s.Do(func(ctx actor.Context) { *state.Of[string](ctx) = strings.ToUpper(*state.Of[string](ctx)) })
		s.Do(resize(90))
		require.ErrorIs(s, s.Try(resize(91)), state.ErrRefused)
	}))
}

func TestWithMaxSize_Mistakes(t *testing.T) {
	journal := state.KeepJournal(memory.New(), state.Journal[int, int]{Apply: func(n, e *int) { *n += *e }})
	require.ErrorContains(t, statefixture.Scripted(nil, journal, state.WithMaxSize(1)).Validate(), "state.Journal")
	keep := state.Keep(memory.New(), state.Type[int]{})
	require.ErrorContains(t, statefixture.Scripted(nil, keep, state.WithMaxSize(0)).Validate(), "must be positive")
}
