package actor_test

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

func brokenDecide(error) actor.Directive                        { panic("bug") }
func brokenAfterStop(*actor.PID, error, bool, []actor.Envelope) { panic("bug") }

func TestCallbacks_LogTheStackOfAPanic(t *testing.T) {
	var log strings.Builder
	bubble(t, func(_ *testing.T, s *actor.System) {
		for range 5 {
			s.Send(s.Spawn(new(journal).puppet("a", actor.WithAfterStop(brokenAfterStop))), fail("no"))
			synctest.Wait()
		}
	}, actor.WithGuardian(actor.Strategy{Decide: brokenDecide}), actor.WithLogger(slog.New(slog.NewTextHandler(&log, nil))))

	assert.Equal(t, 1, strings.Count(log.String(), "actor_test.brokenDecide("))
	assert.Equal(t, 1, strings.Count(log.String(), "actor_test.brokenAfterStop("))
}
