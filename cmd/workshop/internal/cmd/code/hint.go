package code

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/internal/markdown"
	"github.com/protocluster/workshop/internal/textfile"
)

const levels = 3

// Hint prints the next hint. The first suggests where to start, and the last is
// pseudocode.
func Hint(_ context.Context, a *cli.App, args []string) error {
	var level, step int
	names, err := cli.ParseFlags("hint", args, func(f *flag.FlagSet) {
		f.IntVar(&level, "level", 0, "show the hint at this `level` (1 to 3); 0 means the next hint")
		f.IntVar(&step, "stage", 0, "in From scratch, show a hint for this `stage`; 0 means the one that fails")
		f.IntVar(&step, "round", 0, "in Whole cluster, show a hint for this `round`; 0 means the one that you are on")
	})
	if err != nil {
		return err
	}
	e, err := a.OneExercise("hint", names)
	if err != nil {
		return err
	}
	if !e.HasCode() {
		a.Term.Printf("%s has no code to write, so it has no hints. See its README.\n", e.Title)
		return nil
	}
	topic, err := newHintTopic(e, step)
	if err != nil {
		return err
	}
	p, err := a.Tracker.Progress()
	if err != nil {
		return err
	}
	if level == 0 {
		level = min(topic.shown(p.Exercises[e.ID])+1, levels)
	}
	if level < 1 || level > levels {
		return cli.Usagef("-level must be from 1 to %d, got %d", levels, level)
	}
	text, err := textfile.Read(e.Path(e.TextDir(), "HINTS.md"))
	if err != nil {
		return err
	}
	topic.print(a.Term, string(text), level)
	a.Tracker.Update(e, func(r *progress.Record) { topic.record(r, level) })
	return nil
}

// ShownHintLevel returns the highest level of hint that the learner has seen for e, or for its current stage or round.
// It returns 0 in case of an error, which the hint command reports.
func ShownHintLevel(a *cli.App, e *course.Exercise) int {
	topic, err := newHintTopic(e, 0)
	if err != nil {
		return 0
	}
	p, _ := a.Tracker.Progress()
	return topic.shown(p.Exercises[e.ID])
}

// A hintTopic has one hint at each level. It is an exercise, or one of its stages or rounds.
type hintTopic struct {
	exercise *course.Exercise
	step     int // 0 for a whole exercise
	at       learner.Standing
}

// newHintTopic returns the topic that the flag -stage or -round selects in e.
func newHintTopic(e *course.Exercise, step int) (hintTopic, error) {
	at, err := learner.StandingIn(e)
	switch {
	case err != nil:
		return hintTopic{}, err
	case at.Steps == 0 && step != 0:
		return hintTopic{}, cli.Usagef("-stage applies only to From scratch, and -round to Whole cluster")
	case step < 0 || step > at.Steps:
		return hintTopic{}, cli.Usagef("-%s must be from 1 to %d, got %d", at.Unit, at.Steps, step)
	}
	return hintTopic{exercise: e, step: cmp.Or(step, at.Current), at: at}, nil
}

// shown returns the highest level that the learner has seen.
func (t hintTopic) shown(r progress.Record) int {
	if t.step == 0 {
		return r.Hints
	}
	return r.StageHints[t.step]
}

// record notes in r that the learner has seen a level.
func (t hintTopic) record(r *progress.Record, level int) {
	r.Hints = max(r.Hints, level)
	if t.step == 0 {
		return
	}
	if r.StageHints == nil {
		r.StageHints = map[int]int{}
	}
	r.StageHints[t.step] = max(r.StageHints[t.step], level)
}

// print prints one hint from page, the text of HINTS.md, and how to get more help.
func (t hintTopic) print(term *terminal.Terminal, page string, level int) {
	name, unit := t.exercise.Name(), t.at.Unit
	subject, args, text := t.exercise.Title, name, markdown.SectionText(page, fmt.Sprintf("%d. ", level))
	if t.step > 0 {
		subject += fmt.Sprintf(", %s %d", unit, t.step)
		args = fmt.Sprintf("-%s %d %s", unit, t.step, name)
		_, text, _ = strings.Cut(text, fmt.Sprintf(" %d</summary>", t.step))
		text, _, _ = strings.Cut(text, "</details>")
	}
	heading := term.Paint(terminal.Bold, fmt.Sprintf("%s, hint %d of %d", subject, level, levels))
	term.Printf("%s\n\n%s\n\n", heading, term.Wrap(strings.TrimSpace(text), ""))
	if level < levels {
		term.Printf("Give it some thought. If you're still stuck, get the next hint:\n  %s\n",
			term.Suggest(terminal.HintKey, "go tool workshop hint "+args))
	} else {
		term.Printf("That was the last hint. If you're still stuck, compare with the solution:\n  %s\n",
			term.Suggest(terminal.DiffKey, "go tool workshop diff "+name))
	}
	switch {
	case t.step == 0:
	case t.step < t.at.Furthest && !t.at.Finished():
		term.Printf("If your work on %s %d broke it, get those hints:\n  go tool workshop hint -%[1]s %[2]d %s\n",
			unit, t.at.Furthest, name)
	default:
		term.Printf("The mistake may belong to another %s. For its hints, use -%[1]s 1 to %d.\n", unit, t.at.Steps)
	}
}
