package runner

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/room"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/internal/verdict"
)

func TestMarkRunning_LastsUntilDone(t *testing.T) {
	tooltest.Workshop(t)
	rn := quietRunner(t)
	synctest.Test(t, func(t *testing.T) {
		done := rn.MarkRunning(t.Context(), "9.1")
		synctest.Wait()
		require.NoError(t, os.Remove(".workshop/verdicts/9.1.running"))
		<-time.After(verdict.Heartbeat)
		synctest.Wait()
		assert.FileExists(t, ".workshop/verdicts/9.1.running")
		done()
		assert.NoFileExists(t, ".workshop/verdicts/9.1.running")
	})
}

func TestAttempt_IsMarkedAsRunning(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the go command")
	}
	const marker = ".workshop/verdicts/9.1.running"
	root := tooltest.Workshop(t)
	fixture.Write(t, root, tooltest.One, "not Go\n") // fails before anything is compiled
	rn := quietRunner(t)
	rn.room = room.NewReporter(root, room.NewClient(nil))
	_, err := rn.Attempt(t.Context(), rn.course.Exercises()[0], suite.Options{}, func(*report.Verdict) bool {
		return assert.EventuallyWithT(t, func(t *assert.CollectT) { assert.FileExists(t, marker) }, 10*time.Second, time.Millisecond)
	})
	require.NoError(t, err)
	assert.NoFileExists(t, marker)
}
