package watch

import (
	"context"
	"errors"
	"io"
	"regexp"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
)

// A shortcut is a key of watch that stands for a command that the screen suggests for its exercise.
type shortcut struct {
	key     string
	label   string // a pattern for the text before the command
	command string // a pattern for the command, in which NAME stands for the exercise
}

var shortcuts = []shortcut{
	{"t", "", "trace NAME"},
	{"t", "", "lab scratch .*-trace.*"},
	{"s", "", `trace -run \S+ NAME`},
	{"a", "replay:  ", `(?:replay|test) .* NAME`},
	{"f", "full report: ", "test NAME"},
	{runKey, "(?:Run|run them all): ", "test NAME"},
	{"h", `hint:\s+`, "hint.* NAME"},
	{diffKey, "", "diff NAME"},
	{"p", "", "price NAME"},
}

// withKeys replaces the commands in text with their keys, if a learner is at the terminal. It notes each command in w.screen.
func (w *watcher) withKeys(text string) string {
	if !w.Term.IsInteractive {
		return text
	}
	name := regexp.QuoteMeta(w.work.shown.Name())
	for _, s := range shortcuts {
		suggestion := regexp.MustCompile(`(?m)(` + s.label + `)go tool workshop (` + strings.ReplaceAll(s.command, "NAME", name) + `)$`)
		if found := suggestion.FindStringSubmatch(text); found != nil {
			if w.screen.offered == nil {
				w.screen.offered = map[string]string{}
			}
			w.screen.offered[s.key] = found[2]
			text = suggestion.ReplaceAllString(text, "${1}"+w.keyVerb()+" "+s.key)
		}
	}
	return text
}

// keyVerb returns what the learner does with a key.
func (w *watcher) keyVerb() string {
	if w.keyboard == nil {
		return "enter"
	}
	return "press"
}

// A keyWriter passes text through [watcher.withKeys] as it is printed, so that status messages aren't delayed.
type keyWriter struct {
	w   *watcher
	out io.Writer
}

func (k keyWriter) Write(text []byte) (int, error) {
	_, err := io.WriteString(k.out, k.w.withKeys(string(text)))
	return len(text), err
}

// runLine runs a command line of this program, and offers keys in its output. It prints any error, so that watch continues.
func (w *watcher) runLine(ctx context.Context, line string) {
	defer w.Term.Redirect(keyWriter{w, w.Term.Out})()
	w.Runner.DropLuckNotices() // each report has had its notice
	defer w.Runner.PrintLuckNotices()
	if err := w.RunCommand(ctx, strings.Fields(line)); err != nil && !errors.Is(err, cli.ErrFailed) && ctx.Err() == nil {
		w.Term.Println(w.Term.Wrap("workshop: "+err.Error(), ""))
	}
}
