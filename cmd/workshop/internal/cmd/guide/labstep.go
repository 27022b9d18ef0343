package guide

import (
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// printScene offers the scene that shows e's code in a cluster, if there is one.
func printScene(term *terminal.Terminal, e *course.Exercise) {
	if e.Scene != "" {
		term.Printf("\n%s %s\n", term.Paint(terminal.Bold, "Watch it work in a cluster:"),
			term.Suggest(terminal.LabKey, "go tool workshop lab "+e.Scene))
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

	run := "go tool workshop lab " + e.Lab.Command
	switch {
	case e.HasLabStep():
		run = term.Suggest(terminal.OnwardKey, run)
	case e.LeadsToLab(): // the Docker lab takes several commands, so it has no key
		run = term.Suggest(terminal.LabKey, run)
	}
	term.Printf("  read   %s\n  run    %s\n", e.Lab.Page, run)
}
