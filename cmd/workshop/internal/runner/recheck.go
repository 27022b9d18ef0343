package runner

import (
	"context"
	"fmt"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// Recheck reruns solved exercises whose tests have been replaced by an update of
// the workshop, so that those that still pass remain solved. Each exercise is
// rechecked once per update. Errors other than cancellation are only warnings.
func (rn *Runner) Recheck(ctx context.Context) error {
	stale, err := rn.tracker.Stale()
	if err != nil || len(stale) == 0 {
		return nil // the command itself reports unreadable files
	}
	const notice = "The workshop has been updated. Rechecking the exercises you solved, which can take a few minutes. " +
		"If you press Ctrl-C, the next command continues from there."
	fmt.Fprintln(rn.term.Stderr, rn.term.Wrap(notice, ""))
	defer rn.term.ShowElapsed(ctx)()
	done := 0
	for batch := range slices.Chunk(stale, recheckBatch) {
		if ctx.Err() != nil {
			break
		}
		rn.recheckSome(ctx, batch)
		done += len(batch)
		if ctx.Err() == nil {
			last := batch[len(batch)-1]
			fmt.Fprintf(rn.term.Stderr, "%s %d of %d rechecked, up to %s\n",
				terminal.ProgressBar(done, len(stale)), done, len(stale), last.Title)
		}
	}
	return ctx.Err()
}

// recheckBatch is the number of exercises that recheck runs together. It saves the results and prints its
// progress after each batch.
const recheckBatch = 3

// recheckSome reruns solved exercises, and warns about those that no longer pass.
func (rn *Runner) recheckSome(ctx context.Context, exercises []*course.Exercise) {
	all, err := rn.Grade(ctx, exercises, "Compiling and testing…")
	if err != nil && ctx.Err() == nil {
		fmt.Fprintln(rn.term.Stderr, err)
	}
	for _, g := range all {
		if g.Unjudged {
			fmt.Fprintln(rn.term.Stderr, g.Problem)
		} else if !g.Solved {
			fmt.Fprintf(rn.term.Stderr, "%s no longer passes with the updated tests. Run: go tool workshop test %s\n",
				g.Exercise.Title, g.Exercise.Name())
		}
	}
}
