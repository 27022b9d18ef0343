package main

import (
	"context"
	"flag"
	"fmt"
	"os"

	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

const levels = 3

// hint prints the next hint. The first suggests where to start, and the last is
// pseudocode.
func hint(_ context.Context, a *app, args []string) error {
	level := 0
	names, err := flags("hint", args, func(f *flag.FlagSet) {
		f.IntVar(&level, "level", 0, "show the hint at this `level` (1 to 3); 0 means the next hint")
	})
	if err != nil {
		return err
	}
	e, err := a.one("hint", names)
	if err != nil {
		return err
	}
	if !e.HasCode() {
		a.term.printf("%s has no code to write, so it has no hints. See its README.\n", title(e))
		return nil
	}
	p, err := a.tracker.progress()
	if err != nil {
		return err
	}
	if level == 0 {
		level = min(p.Exercises[e.ID].Hints+1, levels)
	}
	if level < 1 || level > levels {
		return &usageError{fmt.Sprintf("-level must be from 1 to %d, got %d", levels, level)}
	}
	text, err := os.ReadFile(e.Path(e.TextDir(), "HINTS.md"))
	if err != nil {
		return err
	}
	heading := a.term.paint(bold, fmt.Sprintf("%s, hint %d of %d", title(e), level, levels))
	a.term.printf("%s\n\n%s\n\n", heading, a.term.wrap(section(string(text), fmt.Sprintf("## %d. ", level)), ""))
	if level < levels {
		a.term.printf("Give it some thought. If you're still stuck, get the next hint:\n  go tool workshop hint %s\n", e.Name())
	} else {
		a.term.printf("That was the last hint. If you're still stuck, compare with the solution:\n  go tool "+
			"workshop diff %s\n", e.Name())
	}
	a.tracker.update(e, func(r *progress.Record) { r.Hints = max(r.Hints, level) })
	return nil
}
