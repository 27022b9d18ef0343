package report

import (
	"fmt"

	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// LuckNotice says that the earlier failure of r still counts. It returns "" if there is none.
func LuckNotice(r *suite.Result) string {
	if r.Earlier == nil {
		return ""
	}
	return fmt.Sprintf("%s failed %q earlier, and your code hasn't changed. The failure still counts as a bug. "+
		"It may need a certain seed, a race, or a select that has several ready cases.", r.Exercise.Title, PhraseOf(r.Earlier.Name))
}

// PrintLuckNotice prints the [LuckNotice] of r, if it has one.
func PrintLuckNotice(term *terminal.Terminal, r *suite.Result) {
	if r.Earlier == nil {
		return
	}
	term.Printf("\n%s\n", term.Wrap(LuckNotice(r), ""))
	if r.Earlier.TraceFile != "" && r.Ended == suite.Passed { // otherwise the command opens the new failure
		term.Printf("Step through that failure: go tool workshop trace %s\n", r.Exercise.Name())
	}
}
