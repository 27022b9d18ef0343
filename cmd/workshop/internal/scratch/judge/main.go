// Command judge tries to break a wallet member, about which it knows only what the exercise's contract says.
//
// Three rules keep it fair:
//
//   - A verdict on the money comes only from the replies to the client. The kind of a Consul call only chooses the fault, so an unusual
//     design can pass too easily, but can't fail for being unusual.
//   - Scripts arrange only the faults that the contract allows.
//   - A verdict that depends on time is withheld if the machine was too busy.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/labconsul"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
)

// grace is how long the other scenarios of a stage may continue after one has failed.
const grace = 3 * time.Second

// A lab is what the scenarios of a run share.
type lab struct {
	scratch.Options

	consul  *labconsul.Consul
	lag     lag
	waiting chan string // notes for the learner; a note is dropped if the previous one has not been written
}

func main() { labproc.Main(run) }

func run(ctx context.Context, o scratch.Options, output *json.Encoder) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	consul, err := labconsul.Start(ctx, o.Consul, o.Images)
	if err != nil {
		return err
	}
	defer consul.Stop()
	go func() { cancel(consul.Watch(ctx)) }() // ends with the server
	if err := output.Encode(consul.Server); err != nil {
		return err
	}
	l := &lab{Options: o, consul: consul, waiting: make(chan string)}
	go l.lag.measure(ctx, func() { _, _ = consul.Has(ctx, "scratch") }) // ends with ctx
	finished := make(chan []scratch.Result)
	go func() { finished <- l.playAll(ctx) }()
	for {
		select {
		case note := <-l.waiting:
			_ = output.Encode(scratch.Report{Waiting: note}) // if the tool has stopped reading, ctx is done too
		case results := <-finished:
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			return output.Encode(scratch.Report{Results: results})
		}
	}
}

// playAll plays the first scenario, and then the other chosen ones at the same time.
func (l *lab) playAll(ctx context.Context) []scratch.Result {
	rest := slices.DeleteFunc(slices.Clone(scratch.Scenarios[1:]), func(s scratch.Scenario) bool {
		return len(l.Scenarios) > 0 && !slices.Contains(l.Scenarios, s.Name)
	})
	results := []scratch.Result{l.play(ctx, scratch.Scenarios[0])}
	if results[0].Outcome.Passes() {
		return append(results, playStages(ctx, rest, l.play)...)
	}
	for _, s := range rest {
		results = append(results, scratch.Result{Scenario: s, Outcome: scratch.Skipped})
	}
	return results
}

var errSkipped = errors.New("another scenario has failed")

// playStages plays scenarios concurrently. A failure skips the later stages, because one mistake usually fails them too.
func playStages(ctx context.Context, all []scratch.Scenario, play func(context.Context, scratch.Scenario) scratch.Result) []scratch.Result {
	results, done := make([]scratch.Result, len(all)), make(chan int)
	var skips []func()
	for i, s := range all {
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		skips = append(skips, func() { cancel(errSkipped) })
		go func() {
			results[i] = play(ctx, s)
			done <- i
		}()
	}
	failedStage := len(scratch.Stages) + 1
	for range all {
		if r := results[<-done]; r.Outcome == scratch.Failed && r.Scenario.Stage < failedStage {
			failedStage = r.Scenario.Stage
			for i, s := range all {
				if s.Stage > failedStage {
					skips[i]()
				} else if s.Stage == failedStage {
					defer time.AfterFunc(grace, skips[i]).Stop()
				}
			}
		}
	}
	for i, s := range all {
		if s.Stage > failedStage {
			results[i] = scratch.Result{Scenario: s, Outcome: scratch.Skipped}
		}
	}
	return results
}
