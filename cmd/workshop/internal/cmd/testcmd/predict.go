package testcmd

import (
	"context"
	"flag"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// Predict asks the learner how likely each test is to pass, runs the tests, and scores
// the prediction.
//
// The score is the Brier score, or mean squared error. See Brier, Monthly Weather Review
// 78(1), 1950.
func Predict(ctx context.Context, a *cli.App, args []string) error {
	names, err := cli.ParseFlags("predict", args, func(*flag.FlagSet) {})
	if err != nil {
		return err
	}
	e, err := a.OneExercise("predict", names)
	if err != nil {
		return err
	}
	if err := cli.RequireTests(e); err != nil {
		return err
	}
	a.Term.Printf("%s\n%s\n\n", a.Term.Paint(terminal.Bold, e.Title), a.Term.Wrap("How likely is each test to pass with your "+
		"current code? Enter a percentage from 0 to 100 (default 50).", ""))
	sure := make([]float64, len(e.Tests))
	for i, name := range e.Tests {
		if sure[i], err = a.Term.AskPercent(ctx, report.PhraseOf(name)); err != nil {
			return err
		}
	}
	a.Term.Println()
	a.Tracker.MoveTo(e)
	v, err := a.Runner.Try(ctx, e, suite.Options{})
	if err != nil {
		return err
	}
	a.NotifyRoom(ctx, v)
	v.PrintNews(a.Term)

	score := 0.0
	for i, name := range e.Tests {
		outcome, actual := "FAIL", 0.0
		if t := v.Test(name); t != nil && t.Ended == suite.Passed {
			outcome, actual = "ok", 1
		}
		off := sure[i] - actual
		score += off * off / float64(len(e.Tests))
		a.Term.Printf("  %-4s you said %3.0f%%  %s\n", outcome, 100*sure[i], report.PhraseOf(name))
	}
	a.Term.Printf("\nYour score: %.2f (0 is perfect; always answering 50 scores 0.25).\n", score)
	p, err := a.Tracker.Progress()
	if err != nil {
		return err
	}
	if before := p.Exercises[e.ID].Predictions; len(before) > 0 {
		a.Term.Printf("Your previous score was %.2f.\n", before[len(before)-1].Score)
	}
	a.Tracker.Update(e, func(record *progress.Record) {
		record.Predictions = append(record.Predictions, progress.Prediction{At: time.Now().UTC(), Tests: len(e.Tests), Score: score})
	})
	return nil
}
