package guide

import (
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/route"
)

// printScene offers the scene that shows e's code in a cluster, if there is one.
func printScene(term *terminal.Terminal, e *course.Exercise) {
	if e.Scene != "" {
		term.Printf("\n%s %s\n", term.Paint(terminal.Bold, "Watch it work in a cluster:"),
			term.Suggest(terminal.LabKey, "go tool workshop lab "+e.Scene))
	}
}

// PrintLabStep introduces the lab that follows e on way.
func PrintLabStep(term *terminal.Terminal, way *route.Route, e *course.Exercise) {
	lab := way.LabAfter(e)
	name, hasOwnPage := "the lab", lab.Page != e.Page()
	if hasOwnPage {
		name = "the " + lab.Command + " lab"
	}
	term.Println(term.Paint(terminal.Bold, "The tests of "+e.Title+" pass. Next, run "+name+"."))
	term.Println(term.Wrap(lab.Why, ""))

	run := "go tool workshop lab " + lab.Command
	switch {
	case way.HasLabStep(e):
		run = term.Suggest(terminal.OnwardKey, run)
	case hasOwnPage: // the Docker lab takes several commands, so it has no key
		run = term.Suggest(terminal.LabKey, run)
	}
	term.Printf("  read   %s\n  run    %s\n", lab.Page, run)
}
