package runner

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestPrepareRaces_BuildsOnlyBesideALongRun(t *testing.T) {
	e := &course.Exercise{ID: "1.1"}
	for testsTake, want := range map[time.Duration][]Build{briefRun / 2: nil, 2 * briefRun: {{Exercise: e, Race: true}}} {
		synctest.Test(t, func(t *testing.T) {
			var interrupted []Build
			enabled := Detector{IsEnabled: func() bool { return true }}
			rn := &Runner{Detector: enabled, Compile: func(ctx context.Context, b Build) error {
				<-ctx.Done()
				interrupted = append(interrupted, b)
				return ctx.Err()
			}}
			started, stop := rn.prepareRaces(t.Context(), e)
			<-time.After(time.Minute) // the tests' own build
			started <- struct{}{}
			<-time.After(testsTake)
			stop()
			assert.Equal(t, want, interrupted, "tests that take %v", testsTake)
		})
	}
}

func TestPrepareRaces_LearnsWhetherTestsStarted(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	root := tooltest.Workshop(t)
	c := tooltest.Course(t)
	starts := func() bool {
		started := make(chan struct{}, 1)
		_, err := suite.Run(t.Context(), c.Root, c.Exercises()[:1], suite.Options{Started: started})
		require.NoError(t, err)
		return len(started) > 0
	}
	assert.True(t, starts())
	fixture.Write(t, root, tooltest.One, "package one\n")
	assert.False(t, starts(), "the build fails")
}
