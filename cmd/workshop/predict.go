package main

import (
	"context"
	"flag"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// predict asks the learner how likely each test is to pass, runs the tests, and scores
// the prediction.
//
// The score is the Brier score, or mean squared error. See Brier, Monthly Weather Review
// 78(1), 1950.
func predict(ctx context.Context, a *app, args []string) error {
	names, err := flags("predict", args, func(*flag.FlagSet) {})
	if err != nil {
		return err
	}
	e, err := a.one("predict", names)
	if err != nil {
		return err
	}
	fmt.Fprintf(a.out, "%s\n%s\n\n", a.paint(bold, title(e)), a.wrap("How likely is each test to pass with your "+
		"current code? Enter a percentage from 0 to 100 (default 50).", ""))
	sure := make([]float64, len(e.Tests))
	for i, name := range e.Tests {
		if sure[i], err = a.percent(ctx, words(name)); err != nil {
			return err
		}
	}
	fmt.Fprintln(a.out)
	r, err := a.try(ctx, e, suite.Options{})
	if err != nil {
		return err
	}
	a.notifyRoom(ctx, r)
	score := 0.0
	for i, name := range e.Tests {
		outcome, actual := "FAIL", 0.0
		if t := r.Test(name); t != nil && t.Ended == suite.Passed {
			outcome, actual = "ok", 1
		}
		off := sure[i] - actual
		score += off * off / float64(len(e.Tests))
		fmt.Fprintf(a.out, "  %-4s you said %3.0f%%  %s\n", outcome, 100*sure[i], words(name))
	}
	fmt.Fprintf(a.out, "\nYour score: %.2f (0 is perfect; always answering 50 scores 0.25).\n", score)
	p, err := a.progress()
	if err != nil {
		return err
	}
	if before := p.Exercises[e.ID].Predictions; len(before) > 0 {
		fmt.Fprintf(a.out, "Your previous score was %.2f.\n", before[len(before)-1].Score)
	}
	a.update(e, func(record *progress.Record) {
		record.Predictions = append(record.Predictions, progress.Prediction{At: time.Now().UTC(), Tests: len(e.Tests), Score: score})
	})
	return nil
}

// percent prompts until it reads a percentage, and returns it as a probability from 0 to
// 1.
func (a *app) percent(ctx context.Context, question string) (float64, error) {
	for {
		fmt.Fprintf(a.out, "  %s? ", question)
		answer, err := a.readLine(ctx)
		if ctx.Err() != nil {
			return 0, ctx.Err()
		}
		answer = strings.TrimSuffix(strings.TrimSpace(answer), "%")
		if err != nil || answer == "" {
			if err != nil {
				fmt.Fprintln(a.out)
			}
			return 0.5, nil
		}
		if n, err := strconv.ParseFloat(strings.TrimSpace(answer), 64); err == nil && n >= 0 && n <= 100 {
			return n / 100, nil
		}
		fmt.Fprintf(a.out, "  %q is not a number from 0 to 100.\n", answer)
	}
}
