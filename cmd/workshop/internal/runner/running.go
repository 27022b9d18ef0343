package runner

import (
	"context"
	"os"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/internal/verdict"
)

// MarkRunning makes the book show that the tests with the given ID are running, or that [verdict.Watch] is, until done is called.
// It ignores errors, because saving the verdict reports the same ones.
func (rn *Runner) MarkRunning(ctx context.Context, id string) (done func()) {
	file := rn.savedFile(verdict.RunningFile(id))
	return terminal.Background(ctx, func(ctx context.Context) {
		defer os.Remove(file)
		for ctx.Err() == nil {
			_ = atomicfile.Write(file, nil)
			select {
			case <-ctx.Done():
			case <-time.After(verdict.Heartbeat):
			}
		}
	})
}
