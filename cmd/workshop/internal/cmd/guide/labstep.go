package guide

import (
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// printScene offers the scene that shows e's code in a cluster, if there is one.
func printScene(term *terminal.Terminal, e *course.Exercise) {
	if e.Scene != "" {
		term.Printf("\n%s go tool workshop lab %s\n", term.Paint(terminal.Bold, "Watch it work in a cluster:"), e.Scene)
	}
}

// PrintLabStep introduces the lab that follows e.
func PrintLabStep(term *terminal.Terminal, e *course.Exercise) {
	lab := "the lab"
	if e.LeadsToLab() {
		lab = "the " + e.Lab.Command + " lab"
	}
	term.Println(term.Paint(terminal.Bold, "The tests of "+e.Title+" pass. Next, run "+lab+"."))
	term.Println(term.Wrap(e.Lab.Why, ""))
	term.Printf("  read   %s\n  run    go tool workshop lab %s\n", e.Lab.Page, e.Lab.Command)
}
