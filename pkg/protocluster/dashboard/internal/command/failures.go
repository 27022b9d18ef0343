package command

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/reporter"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
)

// failures is the result of the failures command: recent warnings, oldest first.
type failures struct {
	Failures []failure `json:"failures"`
	Unasked  []string  `json:"unasked"` // names of the members that did not respond

	at time.Time
}

type failure struct {
	At     time.Time `json:"at"`
	Member string    `json:"member"`
	Level  string    `json:"level"`
	Text   string    `json:"text"`
}

// listFailures queries all members concurrently.
func listFailures(ctx context.Context, now *survey.Snapshot) result {
	ctx, cancel := context.WithTimeout(ctx, survey.Timeout)
	defer cancel()
	all := &failures{Failures: []failure{}, Unasked: []string{}, at: now.At}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, l := range now.Links {
		name := now.Name(l.Address)
		wg.Go(func() {
			reply, err := l.Warnings(ctx)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				all.Unasked = append(all.Unasked, name)
			}
			for _, t := range reply.GetTroubles() {
				at := now.At.Add(-time.Duration(t.GetAge()))
				all.Failures = append(all.Failures, failure{at, name, t.GetLevel(), t.GetText()})
			}
		})
	}
	wg.Wait()
	slices.SortFunc(all.Unasked, display.CompareNames)
	slices.SortStableFunc(all.Failures, func(a, b failure) int { return a.At.Compare(b.At) })
	all.Failures = all.Failures[max(0, len(all.Failures)-reporter.MaxWarnings):]
	return all
}

func (f *failures) String() string {
	var text strings.Builder
	if len(f.Failures) == 0 {
		fmt.Fprintln(&text, "No member has logged a warning since it started.")
	}
	for _, w := range f.Failures {
		fmt.Fprintf(&text, "%s ago  %s  %s  %s\n", display.Span(f.at.Sub(w.At).Seconds()), w.Member, w.Level, display.OneLine(w.Text))
	}
	if len(f.Unasked) > 0 {
		fmt.Fprintf(&text, "No response from: %s\n", strings.Join(f.Unasked, ", "))
	}
	return text.String()
}
