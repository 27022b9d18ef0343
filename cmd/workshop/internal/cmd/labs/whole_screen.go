package labs

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/wholewire"
)

// A wholeScreen prints a run of "lab whole". All of it fits in 80 columns and 24 rows.
type wholeScreen struct {
	term    *terminal.Terminal
	lesson  string // the path of the exercise's page
	options wholeOptions
}

// sceneWords has the status line of each scene, and what happens to its target.
var sceneWords = map[wholelab.PhaseName]struct{ status, fault string }{
	wholelab.Start:   {"Starting the members. The four scenes take about a minute…", "all three start"},
	wholelab.Kill:    {"Killing the host, and waiting for the takeover…", "is killed"},
	wholelab.Restart: {"Restarting that member…", "is restarted"},
	wholelab.Pause:   {"Pausing the host until it has been replaced, and then waking it…", "is paused"},
}

func (s wholeScreen) printSetup(server labproc.Server) {
	whose := "your member"
	if s.options.code == labproc.Solutions {
		whose = "the reference solution"
	}
	s.term.Println(s.term.Paint(terminal.Bold, "Three members call user/123 once a second, while its host fails."))
	s.term.PrintField("code", whose+", as the processes "+terminal.Series(wholelab.Members, "and"))
	report.PrintConsul(s.term, server, s.options.Consul, s.options.Images)
	s.term.Println()
}

// follow prints the scenes that next reports, and then the evidence. It returns cli.ErrFailed unless all of them pass.
func (s wholeScreen) follow(ctx context.Context, next func(context.Context) (wholelab.Record, error)) (err error) {
	var record wholelab.Record
	for _, scene := range wholelab.Scenes {
		s.term.ShowStatus(sceneWords[scene].status)
		record, err = next(ctx)
		s.term.EraseStatus()
		if err != nil {
			return err
		}

		v := wholelab.Judge(record)
		s.printScene(record, v.Line)
		if !v.Outcome.Passes() {
			s.printChart(record)
			s.printFailure(v, record.Phases[0].Began)
			return cli.ErrFailed
		}
	}

	s.printChart(record)
	pause, _ := record.Current()
	printParagraph(s.term, "No zombie: "+pause.Target+" woke up with its old view, but didn't answer in its successor's place. "+
		"Each new activation counted from 1, because nothing is saved.")
	s.term.PrintField("next", "go tool workshop")
	return nil
}

func (s wholeScreen) printScene(r wholelab.Record, line labproc.Line) {
	phase, events := r.Current()
	story := strings.TrimSpace(phase.Target + " " + sceneWords[phase.Name].fault)
	if firsts := events.FirstAnswers(); len(firsts) > 0 {
		story += fmt.Sprintf(", and %s answers %.1f s later", firsts[0].Member, firsts[0].At.Sub(phase.Began).Seconds())
	}

	s.term.Printf("  %-8s %s  %s\n", phase.Name, report.PaintOutcome(s.term, line.Outcome, fmt.Sprintf("%-12s", line.Summary)), story)
}

func (s wholeScreen) printChart(r wholelab.Record) {
	if lines := wholelab.Chart(r); lines != nil {
		s.term.Println("\n  " + strings.Join(lines, "\n  "))
	}
}

func (s wholeScreen) printFailure(v wholelab.Verdict, began time.Time) {
	if v.Summary == wholelab.Twice {
		s.printReplies(v, began)
	}

	switch {
	case v.IsZombie:
		printParagraph(s.term, v.Detail+" It needs a lease that expires before another member takes over.")
		s.term.PrintField("read", s.lesson+"#round-5-survive")
		return
	case v.Summary == wholelab.Unwritten:
		printParagraph(s.term, v.Detail+" To watch ours, add -code solutions.")
	case v.Outcome == labproc.Unjudged:
		printParagraph(s.term, v.Detail+" If round 4 passes, run the lab again.")
	default:
		printParagraph(s.term, v.Detail)
	}
	s.term.PrintField("test", "go tool workshop test whole-cluster")
}

// printReplies prints the last replies of two activations side by side.
func (s wholeScreen) printReplies(v wholelab.Verdict, began time.Time) {
	cell := func(e wholewire.Event) string {
		return fmt.Sprintf("%4.1f s  user/123 on %s: visit %d", e.At.Sub(began).Seconds(), e.Member, e.Count)
	}

	s.term.Println()
	for back := min(2, len(v.Old), len(v.Young)); back > 0; back-- {
		row := fmt.Sprintf("%-34s |  %s", cell(v.Old[len(v.Old)-back]), cell(v.Young[len(v.Young)-back]))
		s.term.Println("  " + s.term.Paint(terminal.Red, row))
	}
}
