package watch

import (
	"context"
	"errors"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// offerKey returns the key to suggest in place of command, if a learner is at the terminal. It notes the command in w.screen.
func (w *watcher) offerKey(key terminal.Key, command string) string {
	if !w.Term.IsInteractive {
		return command
	}
	if w.screen.offered == nil {
		w.screen.offered = map[terminal.Key]string{}
	}
	w.screen.offered[key] = strings.TrimPrefix(command, "go tool workshop ")
	return w.keyVerb() + " " + string(key)
}

// keyVerb returns what the learner does with a key.
func (w *watcher) keyVerb() string {
	if w.keyboard == nil {
		return "enter"
	}
	return "press"
}

// runLine runs a command line of this program. It prints any error, so that watch continues.
func (w *watcher) runLine(ctx context.Context, line string) {
	w.Runner.DropLuckNotices() // each report has had its notice
	defer w.Runner.PrintLuckNotices()
	if err := w.RunCommand(ctx, strings.Fields(line)); err != nil && !errors.Is(err, cli.ErrFailed) && ctx.Err() == nil {
		w.Term.Println(w.Term.Wrap("workshop: "+err.Error(), ""))
	}
}
