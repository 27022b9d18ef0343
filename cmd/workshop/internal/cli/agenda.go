package cli

import (
	"fmt"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

// RefreshAgenda brings the saved agenda, which the book reads too, up to date with its table in c. Any failure is only a warning.
func (a *App) RefreshAgenda(c *course.Course) {
	p, err := a.Tracker.Progress()
	if err != nil {
		return // the command itself reports an unreadable file
	}
	latest, err := p.Agenda.Refresh(c)
	if latest.Table == p.Agenda.Table {
		return
	}

	latest.IDs = learner.NewPosition(c, p, nil).WithoutWaived(latest.IDs)
	switch {
	case err != nil:
		fmt.Fprintf(a.Term.Stderr, "Your agenda stays as it was, because its table can't be used. Tell your instructor:\n%v\n\n", err)
	case !slices.Equal(latest.IDs, p.Agenda.IDs):
		fmt.Fprint(a.Term.Stderr, "The exercises of your agenda have changed. To see them, run: go tool workshop list\n\n")
	}
	if err := a.Tracker.Store.Change(func(p *progress.Progress) { p.EditAgenda(latest) }); err != nil {
		fmt.Fprintln(a.Term.Stderr, err)
	}
}
