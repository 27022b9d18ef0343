package runner

import (
	"io"
	"testing"

	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

// quietRunner returns a runner for the working directory's workshop that discards its output and has no race detector.
func quietRunner(t *testing.T) *Runner {
	t.Helper()
	c, detector := tooltest.Course(t), func() bool { return false }
	tr := learner.NewTracker(c, progress.Open(c.Root), t.Output(), detector)
	term := &terminal.Terminal{Out: io.Discard, Stderr: io.Discard, Width: 200}
	return New(c, tr, term, nil, Detector{IsEnabled: detector, Works: detector})
}
