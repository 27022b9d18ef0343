package watch

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/cmd/workshop/route"
)

func TestPrecompiler_ResumesWhereItWasStopped(t *testing.T) {
	tooltest.Workshop(t)
	c := tooltest.Course(t)
	synctest.Test(t, func(t *testing.T) {
		rn := &runner.Runner{Detector: runner.Detector{IsEnabled: func() bool { return true }}}
		builds := rn.BuildsOf(route.New(c, route.Learner{}), c.Exercises())
		var ended []runner.Build
		slow := builds[1]
		p := precompiler{compile: func(ctx context.Context, b runner.Build) error {
			if b == slow {
				<-ctx.Done()
			}
			ended = append(ended, b)
			return errors.New("the build failed")
		}}
		for _, want := range [][]runner.Build{builds[:2], builds[1:], nil} {
			stop := p.start(t.Context(), builds)
			synctest.Wait()
			stop()
			assert.Equal(t, want, ended)
			ended, slow = nil, runner.Build{}
		}
	})
}

func TestWatch_CompilesOnlyWhileIdle(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the go command")
	}
	root := tooltest.Workshop(t)
	fixture.Write(t, root, tooltest.One, "not Go\n") // fails before anything is compiled
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	input, keyboard := io.Pipe()
	defer keyboard.Close()
	a, err := cli.NewApp(ctx, terminal.New(input, io.Discard, io.Discard))
	require.NoError(t, err)
	var events []string
	key := "r\n"
	a.Runner.Compile = func(ctx context.Context, _ runner.Build) error {
		events = append(events, "start")
		_, err := io.WriteString(keyboard, key)
		key = "q\n"
		<-ctx.Done()
		events = append(events, "end")
		return err
	}
	require.NoError(t, Run(ctx, a, []string{"one"}))
	assert.Equal(t, []string{"start", "end", "start", "end"}, events)
}
