package learner

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestSnapshot_SharedCodeChangesEveryExercise(t *testing.T) {
	root := tooltest.Workshop(t)
	exercises := tooltest.Course(t).Exercises()
	for _, dir := range []string{"exercises_test/internal", "exercises_test/chapter9/internal"} {
		before, err := TakeSnapshot(exercises)
		require.NoError(t, err)
		fixture.Write(t, root, dir+"/shared/shared.go", "package shared\n")
		now, err := TakeSnapshot(exercises)
		require.NoError(t, err)
		for _, e := range exercises {
			alone, err := progress.Fingerprint(e)
			require.NoError(t, err)
			assert.Equal(t, alone, now[e], "%s alone and with the others", e.ID)
			assert.NotEqual(t, before[e], now[e], "%s after a change in %s", e.ID, dir)
		}
	}
}
