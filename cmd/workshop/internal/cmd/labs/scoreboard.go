package labs

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
)

const walletPage = "chapters/chapter4/walletlab/THIRD.md"

// A scoreboard prints a run of the wallet lab.
type scoreboard struct {
	term      *terminal.Terminal
	course    *course.Course
	options   walletOptions
	standIn   bool               // the learner's placement has not passed
	unsolved  []*course.Exercise // the exercises that run although they have not passed
	predicted []wallet.Scenario  // to fail; empty if the learner made no prediction
}

// askPrediction asks a learner at a terminal what taking a repair away will break.
func (b *scoreboard) askPrediction(ctx context.Context) error {
	if b.options.Without == "" || !b.term.IsScreen || len(b.options.Scenarios) == 1 {
		return nil
	}
	b.say("In this run, %s. Which of %s will fail?", b.options.Without.Removal(), terminal.Series(b.options.Scenarios, "and"))
	for {
		b.term.Printf("Type their names, or press Enter to skip: ")
		answer, _ := b.term.ReadLine(ctx) // the end of the input skips the question too
		if ctx.Err() != nil {
			return ctx.Err()
		}
		names := strings.Fields(strings.NewReplacer(",", " ", " and ", " ").Replace(answer))
		var err error
		if len(names) > 0 {
			b.predicted, err = selectNamed("scenario", wallet.Scenarios, names)
		}
		if err == nil {
			b.term.Println()
			return nil
		}
		b.say("%v", err)
	}
}

// printSetup says whose code runs, and on which Consul.
func (b *scoreboard) printSetup(server labproc.Server) {
	b.term.Println(b.term.Paint(terminal.Bold, "Ada deposits $1, $10 and $100 while her wallet's owner fails."))
	switch {
	case b.options.code == labproc.Solutions:
		b.term.PrintField("code", "the reference solutions, as three processes")
	case b.standIn:
		b.term.PrintField("code", "your lease, wallet and member, as three processes; the reference placement stands in until yours passes")
	default:
		b.term.PrintField("code", "your placement, lease, wallet and member, as three processes")
	}
	if b.options.Without != "" {
		b.term.PrintField("except", b.options.Without.Removal())
	}
	report.PrintConsul(b.term, server, b.options.Consul, b.options.Images)
	if b.options.Expire {
		b.term.PrintField("expiry", "Consul ends the owner's session after 20 s of silence")
	} else {
		b.term.PrintField("expiry", "the lab ends the owner's session; -expire waits 20 s for Consul")
	}
	b.term.Println()
}

// print prints a line for each result, and explains the first one that didn't pass.
func (b *scoreboard) print(results []wallet.Result) {
	for _, r := range results {
		b.printLine(r)
	}
	passed, failed := len(scenariosWith(labproc.Passed, results)), scenariosWith(labproc.Failed, results)
	if len(results) > 1 {
		b.term.Printf("\n%d of %d scenarios pass.", passed, len(results))
		if passed == len(results) && len(b.unsolved) == 0 {
			b.term.Printf(" %s", b.term.Paint(terminal.Green, "Every dollar is there, exactly once."))
		}
		b.term.Println()
	}
	switch allJudged := passed+len(failed) == len(results); {
	case len(b.predicted) == 0 || !allJudged:
	case slices.Equal(b.predicted, failed):
		b.term.Println(b.term.Paint(terminal.Green, "That is just what you predicted."))
	default:
		b.say("That differs from your prediction, which was %s.", terminal.Series(b.predicted, "and"))
	}

	if r := labproc.Worst(results, wallet.Result.Outcome); !r.Outcome().Passes() {
		b.explain(r)
	} else if len(b.unsolved) > 0 {
		b.term.Println()
		b.say("Each scenario is only one order of events, and the tests try many more. Next, pass these:")
		report.PrintUnsolved(b.term, b.unsolved)
	} else if passed == len(wallet.Scenarios) && b.options.Without == "" {
		b.term.Println("\nNow take one repair away, and predict which lines turn red:")
		b.term.Printf("  run      %s -without version\n  read     %s\n", b.options.Command, walletPage)
		if e, err := b.course.Exercise(scratch.Exercise); err == nil {
			b.term.Printf("\nOr write the wallet's member yourself, in the optional %s:\n  read     %s\n", e.Title, e.Page())
		}
	}
}

func (b *scoreboard) printLine(r wallet.Result) {
	summary := r.Line().Summary
	if rounds := roundsToRepair(r); len(rounds) > 0 {
		summary = fmt.Sprintf("%-24s  %s", summary, b.term.Paint(terminal.Faint, "see "+b.repairText(rounds)))
	}
	report.PrintLabLine(b.term, 0, r.Outcome(), fmt.Sprintf("%-11s  %s", r.Scenario, summary))
}

// explain describes a result that didn't pass, and what to do about it.
func (b *scoreboard) explain(r wallet.Result) {
	b.term.Println()
	if r.Outcome() == labproc.Unjudged {
		b.say("%s was not judged: %s. That says nothing about your code. Run the lab again.", r.Scenario, r.Unjudged)
		return
	}
	report.PrintStory(b.term, string(r.Scenario), r.Scenario.Story())
	for _, f := range r.Findings {
		b.term.PrintField(string(f.Harm), f.Detail)
	}
	for _, id := range slices.Sorted(maps.Keys(roundsToRepair(r))) {
		if e, err := b.course.Exercise(id); err == nil && b.options.Without == "" {
			b.term.PrintField("repair", e.MainFile(e.LearnerDir()))
		}
	}
	if !b.options.trace {
		b.term.Printf("  watch    %s\n", b.options.Replay(r.Scenario))
	}
}

// printAddresses shows where to look at a Consul that is kept running.
func (b *scoreboard) printAddresses(server labproc.Server) {
	b.term.Println("\nConsul and the surviving members keep running until you press Ctrl-C.")
	base := "http://" + server.Address
	if server.Source != labproc.Fake {
		b.term.PrintField("browse", base+"/ui/dc1/kv/wallet-lab/")
	}
	b.term.PrintField("sessions", base+"/v1/session/list")
	b.term.PrintField("keys", base+"/v1/kv/wallet-lab/?recurse")
	b.term.PrintField("wallet", base+"/v1/kv/wallet-lab/"+string(b.options.Scenarios[0])+"/wallets/ada?raw")
	b.term.PrintField("", "(not found until your wallet saves)")
}

func (b *scoreboard) say(format string, args ...any) {
	b.term.Println(b.term.Wrap(fmt.Sprintf(format, args...), ""))
}

func scenariosWith(o labproc.Outcome, results []wallet.Result) (found []wallet.Scenario) {
	for _, r := range results {
		if r.Outcome() == o {
			found = append(found, r.Scenario)
		}
	}
	return found
}

// roundsToRepair returns the IDs of the exercises that repair r, each with its rounds if they are known.
func roundsToRepair(r wallet.Result) map[string][]string {
	all := map[string][]string{}
	for _, f := range r.Findings {
		for _, task := range f.Tasks {
			rounds := all[task.Exercise]
			if task.Round > 0 {
				rounds = append(rounds, strconv.Itoa(task.Round))
			}
			all[task.Exercise] = rounds
		}
	}
	return all
}

// repairText names the exercises in rounds. It has room for the rounds of only a single exercise.
func (b *scoreboard) repairText(rounds map[string][]string) string {
	ids := slices.Sorted(maps.Keys(rounds))
	var names []string
	for _, id := range ids {
		names = append(names, b.course.NameOf(id))
	}
	switch first := slices.Sorted(slices.Values(rounds[ids[0]])); {
	case len(ids) > 1 || len(first) == 0:
		return terminal.Series(names, "and")
	case len(first) == 1:
		return names[0] + ", round " + first[0]
	default:
		return names[0] + ", rounds " + terminal.Series(first, "and")
	}
}
