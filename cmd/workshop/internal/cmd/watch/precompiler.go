package watch

import (
	"context"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// A precompiler fills Go's build cache while the learner reads.
type precompiler struct {
	compile func(context.Context, runner.Build) error
	tried   []runner.Build
}

// start compiles in the background those builds that p hasn't tried yet. The function stop interrupts that work and
// waits for it to end. It must be called before the next start.
func (p *precompiler) start(ctx context.Context, builds []runner.Build) (stop func()) {
	return terminal.Background(ctx, func(ctx context.Context) {
		for _, b := range builds {
			if slices.Contains(p.tried, b) {
				continue
			}
			_ = p.compile(ctx, b) // the exercise's own run reports any error
			if ctx.Err() != nil {
				return
			}
			p.tried = append(p.tried, b)
		}
	})
}
