package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
)

const levels = 3

// hint prints the next hint. The first suggests where to start, and the last is
// pseudocode.
func hint(_ context.Context, a *app, args []string) error {
	var level, stage int
	names, err := flags("hint", args, func(f *flag.FlagSet) {
		f.IntVar(&level, "level", 0, "show the hint at this `level` (1 to 3); 0 means the next hint")
		f.IntVar(&stage, "stage", 0, "in From scratch, show a hint for this `stage`; 0 means the one that fails")
	})
	if err != nil {
		return err
	}
	e, err := a.one("hint", names)
	if err != nil {
		return err
	}
	if !e.HasCode() {
		a.term.printf("%s has no code to write, so it has no hints. See its README.\n", title(e))
		return nil
	}
	topic, err := a.hintTopic(e, stage)
	if err != nil {
		return err
	}
	p, err := a.tracker.progress()
	if err != nil {
		return err
	}
	if level == 0 {
		level = min(topic.shown(p.Exercises[e.ID])+1, levels)
	}
	if level < 1 || level > levels {
		return &usageError{fmt.Sprintf("-level must be from 1 to %d, got %d", levels, level)}
	}
	text, err := os.ReadFile(e.Path(e.TextDir(), "HINTS.md"))
	if err != nil {
		return err
	}
	topic.print(a.term, string(text), level)
	a.tracker.update(e, func(r *progress.Record) { topic.record(r, level) })
	return nil
}

// A hintTopic has one hint at each level. It is an exercise, or one stage of From scratch.
type hintTopic struct {
	exercise *course.Exercise
	stage    int // 0 for a whole exercise
	furthest int // the result of [furthestStage]
}

// hintTopic returns the topic that the flag -stage selects in e.
func (a *app) hintTopic(e *course.Exercise, stage int) (hintTopic, error) {
	switch {
	case !e.Judged && stage != 0:
		return hintTopic{}, &usageError{"-stage applies only to From scratch"}
	case stage < 0 || stage > len(scratch.Stages):
		return hintTopic{}, &usageError{fmt.Sprintf("-stage must be from 1 to %d, got %d", len(scratch.Stages), stage)}
	case e.Judged && stage == 0:
		stage = failingStage(a.course.Root)
	}
	return hintTopic{exercise: e, stage: stage, furthest: furthestStage(a.course.Root)}, nil
}

// shown returns the highest level that the learner has seen.
func (t hintTopic) shown(r progress.Record) int {
	if t.stage == 0 {
		return r.Hints
	}
	return r.StageHints[t.stage]
}

// record notes in r that the learner has seen a level.
func (t hintTopic) record(r *progress.Record, level int) {
	r.Hints = max(r.Hints, level)
	if t.stage == 0 {
		return
	}
	if r.StageHints == nil {
		r.StageHints = map[int]int{}
	}
	r.StageHints[t.stage] = max(r.StageHints[t.stage], level)
}

// print prints one hint from page, the text of HINTS.md, and how to get more help.
func (t hintTopic) print(term *terminal, page string, level int) {
	name := t.exercise.Name()
	subject, args, text := title(t.exercise), name, section(page, fmt.Sprintf("## %d. ", level))
	if t.stage > 0 {
		subject += fmt.Sprint(", stage ", t.stage)
		args = fmt.Sprintf("-stage %d %s", t.stage, name)
		_, text, _ = strings.Cut(text, fmt.Sprintf("<summary>Stage %d</summary>", t.stage))
		text, _, _ = strings.Cut(text, "</details>")
	}
	heading := term.paint(bold, fmt.Sprintf("%s, hint %d of %d", subject, level, levels))
	term.printf("%s\n\n%s\n\n", heading, term.wrap(strings.TrimSpace(text), ""))
	if level < levels {
		term.printf("Give it some thought. If you're still stuck, get the next hint:\n  go tool workshop hint %s\n", args)
	} else {
		term.printf("That was the last hint. If you're still stuck, compare with the solution:\n  go tool workshop diff %s\n", name)
	}
	switch {
	case t.stage == 0:
	case t.stage < t.furthest && t.furthest <= len(scratch.Stages):
		term.printf("If your work on stage %d broke it, get those hints:\n  go tool workshop hint -stage %[1]d %s\n", t.furthest, name)
	default:
		term.printf("The mistake may belong to another stage. For its hints, use -stage 1 to %d.\n", len(scratch.Stages))
	}
}
