package guide

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/route"
	"github.com/protocluster/workshop/internal/textfile"
)

// Next prints the learner's progress and current exercise.
func Next(_ context.Context, a *cli.App, _ []string) error {
	at, err := a.Tracker.Position()
	if err != nil {
		return err
	}
	printProgress(a, at)
	Proceed(a, at)
	return nil
}

// Orient is like next, but returns the current exercise and the page to read instead of listing the steps. If a run of a lab is the
// next step, it returns the exercise before that. It returns nil if the learner has finished, or another lab comes first.
func Orient(a *cli.App) (e *course.Exercise, page string, err error) {
	at, err := a.Tracker.Position()
	if err != nil {
		return nil, "", err
	}
	printProgress(a, at)
	if due := at.DueLabStep(); due != nil && !at.FinishedCourse() {
		PrintLabStep(a.Term, at.Way, due)
		return due, at.Page(), nil
	}
	atEndOfAgenda := at.FinishedAgenda() && !at.IsOpen(at.Current())
	if at.Way.AwaitsLab(at.LastTested) || atEndOfAgenda || at.FinishedCourse() {
		Proceed(a, at)
		return nil, "", nil
	}
	printEarlyEnding(a.Term, at)
	introduce(a, at.Current(), at)
	return at.Current(), at.Page(), nil
}

func printProgress(a *cli.App, at *learner.Position) {
	if !at.Agenda.IsZero() {
		PrintAgenda(a.Term, a.Course, at.Agenda)
	}
	a.Term.Println(a.Term.Wrap(ProgressSummary(at), ""))
	if goal, left := at.Milestone(); left > 0 {
		a.Term.Println(a.Term.Wrap(fmt.Sprintf("About %s of exercises until %s.", terminal.HoursAndMinutes(left), goal), ""))
	}
	a.Term.Println()
}

// ProgressSummary describes how much of the route is done. Optional exercises are counted separately. A lesson that ends in a lab
// is done once that lab has run. A learner without Docker can't run it, so it no longer counts once they have moved on.
func ProgressSummary(at *learner.Position) string {
	var required, done, optionalDone, minutes, minutesLeft int
	var leftOut []*course.Exercise
	for _, e := range at.Planned {
		if at.IsOptional(e) {
			if !at.IsOpen(e) {
				optionalDone++
			}
			continue
		}
		if at.LacksOwnLab(e) && e != at.LastTested {
			leftOut = append(leftOut, e)
			continue
		}
		required++
		minutes += at.Agenda.MinutesOf(e)
		if at.IsOpen(e) || at.LacksOwnLab(e) {
			minutesLeft += at.Agenda.MinutesOf(e)
		} else {
			done++
		}
	}
	for _, step := range at.Way.LabSteps() {
		if step.State == route.StepSkipped {
			continue
		}
		required++
		minutes += at.Way.LabAfter(step.After).Minutes
		if step.State == route.StepDone {
			done++
		} else {
			minutesLeft += at.Way.LabAfter(step.After).Minutes
		}
	}

	text := fmt.Sprintf("%s %d of %d required steps done", terminal.ProgressBar(minutes-minutesLeft, minutes), done, required)
	if !at.Agenda.IsZero() {
		text += fmt.Sprintf(" (agenda %v)", at.Agenda)
	}
	if len(leftOut) > 0 {
		text += ", without the " + terminal.Series(course.Titles(leftOut), "and")
	}
	if optionalDone > 0 {
		text += fmt.Sprintf(", plus %d optional", optionalDone)
	}
	return text + "."
}

// PrintAgenda prints the name and the exercises of an agenda.
func PrintAgenda(term *terminal.Terminal, c *course.Course, followed agenda.Agenda) {
	names := course.Titles(followed.Exercises(c))
	term.Println(term.Wrap(fmt.Sprintf("Your agenda is %v: %s.", followed, strings.Join(names, ", ")), ""))
}

// Proceed introduces the current exercise, or the lab that comes first. The course is complete without the optional exercises.
func Proceed(a *cli.App, at *learner.Position) {
	e := at.Current()
	if due := at.Way.DueLab(); due != nil {
		PrintLabStep(a.Term, at.Way, due)
		isOpenStep := slices.Contains(at.Way.LabSteps(), route.LabStep{After: due, State: route.StepOpen})
		if endsAgenda := isOpenStep && !at.IsOpen(e) && !at.FinishedCourse(); endsAgenda {
			a.Term.Println("  then   go tool workshop next")
			return
		}
		if !at.FinishedCourse() && !at.FinishedAgenda() {
			a.Term.Printf("  then   go tool workshop next\n  skip   go tool workshop watch %s (to go on without the lab)\n", e.Name())
			return
		}
		a.Term.Println()
	}
	switch {
	case at.FinishedCourse():
		printCompletion(a.Term)
		if at.IsOpen(e) {
			a.Term.Println("\nWhat remains is optional.")
		}
	case at.FinishedAgenda() && !at.IsOpen(e):
		PrintEnding(a.Term, at.Way.Ending())
	default:
		printEarlyEnding(a.Term, at)
	}
	if at.IsOpen(e) {
		announce(a, e, at)
	}
}

// printEarlyEnding prints the ending for a learner without Docker, if the Docker lab is all that is left.
func printEarlyEnding(term *terminal.Terminal, at *learner.Position) {
	if early := at.Way.EarlyEnding(); early != nil && at.Current().NeedsDocker() {
		PrintEnding(term, early)
		term.Println("\nIf you have Docker, continue here first.")
	}
}

// PrintEnding says what the learner has built on an agenda, and how to continue.
func PrintEnding(term *terminal.Terminal, end *route.Ending) {
	term.Println(term.Paint(terminal.Green, end.Heading))
	if end.Built != "" {
		term.Println(term.Wrap(end.Built, ""))
	}
	term.Println()
	for _, s := range end.Next {
		term.Printf("%s\n  %s\n", term.Wrap(s.Text, ""), s.Command)
	}
}

// printCompletion suggests what to do after the last exercise.
func printCompletion(term *terminal.Terminal) {
	term.Printf("You've finished the workshop! %s\n", term.Paint(terminal.Green, "You built a cluster and learned how to test it."))
	fmt.Fprint(term.Out, "  run      go tool workshop lab up -code mine\n           go run "+
		"./chapters/chapter3/07_processes/pingpong\n  compare  go tool workshop diff mailbox (or any other exercise)\n  "+
		"break    chapters/chapter5/README.md#several-members\n  read     "+
		"chapters/chapter4/README.md#what-is-not-guaranteed\n  build    pkg/protocluster/README.md (use the library "+
		"in your own programs)\n")
}

// introduce prints the goal of an exercise, and that of the chapter or section that it opens.
func introduce(a *cli.App, e *course.Exercise, at *learner.Position) {
	c, opens := e.Chapter(), opensChapter(e, at.Planned)
	if opens && c.Piece != "" {
		a.Term.Printf("%s\n%s\n\n", a.Term.Paint(terminal.Bold, c.Heading()), a.Term.Wrap(c.Piece, ""))
	}
	if section := at.OpensSection(e, at.Planned); section != nil {
		a.Term.Println(a.Term.Paint(terminal.Bold, section.Title))
		if at.Agenda.IsZero() { // an agenda may stop short of the goal
			a.Term.Println(a.Term.Wrap(section.Goal, ""))
		}
		a.Term.Println()
	}
	where := a.Term.Wrap(fmt.Sprintf("You are on %s.", e.Title), "")
	a.Term.Println(strings.Replace(where, e.Title, a.Term.Paint(terminal.Bold, e.Title), 1))
	a.Term.Println(a.Term.Wrap(fmt.Sprintf("%s About %d minutes.", e.Objective, at.Agenda.MinutesOf(e)), ""))
	if notice := changeNotice(a.Term, at, e, "  "); notice != "" {
		a.Term.Printf("%s", notice)
	} else if s, err := a.Tracker.LoadState(e); err == nil && s == learner.Changed {
		a.Term.Println(a.Term.Wrap("This exercise passed before, but its code or tests have changed. Run \"go tool "+
			"workshop test "+e.Name()+
			"\" to recheck it, or \"go tool workshop report\" to recheck everything.", "  "))
	}
}

// changeNotice returns lines that explain how an update changed the tests that e fails, or "".
func changeNotice(term *terminal.Terminal, at *learner.Position, e *course.Exercise, indent string) string {
	return report.ChangeNotice(term, e, learner.ChangeReasons(e, at.Exercises[e.ID]), indent)
}

// announce introduces an exercise and lists the steps to start it.
func announce(a *cli.App, e *course.Exercise, at *learner.Position) {
	introduce(a, e, at)
	introductions, _ := at.Way.Approach(e)
	for _, s := range introductions {
		a.Term.Printf("  about  %s (%d min to read)\n", s.Page, readingMinutes(a.Course, s))
	}
	if e.Try != "" {
		a.Term.Printf("  first  %s\n", e.Try)
	}
	a.Term.Printf("  read   %s/README.md\n", e.TextDir())
	if e.HasCode() {
		a.Term.Printf("  write  %s\n", e.MainFile(e.LearnerDir()))
	}
	a.Term.Printf("  test   go tool workshop watch %s (on every save)\n         go tool workshop test %[1]s (once)\n", e.Name())
	if e.HasCode() {
		a.Term.Printf("  hint   go tool workshop hint %s\n", e.Name())
	}
	if further := at.NextRequired(e); further != nil {
		a.Term.Printf("  skip   go tool workshop watch %s (the next required step)\n", further.Name())
	}
	PrintDetours(a.Term, at)
}

// readingMinutes returns the time that it takes to read s, or 0 if its page is missing.
func readingMinutes(c *course.Course, s *route.Stop) int {
	text, _ := textfile.Read(filepath.Join(c.Root, filepath.FromSlash(s.Page)))
	return route.ReadingMinutes(string(text))
}

// PrintDetours offers the optional exercises and tracks that branch off just before the current exercise.
func PrintDetours(term *terminal.Terminal, at *learner.Position) {
	e := at.Current()
	if !at.LeadsTo(e) || at.States[e] != learner.Untouched {
		return
	}
	_, offers := at.Way.Approach(e)
	heading := "\nOptional, now or later:\n"
	for _, s := range offers {
		if s.Kind != route.Lesson {
			printTrack(term, at, s)
		} else if at.IsOpen(s.Exercise) {
			term.Printf("%s  %-18s go tool workshop watch %s\n", heading, s.Title, s.Exercise.Name())
			heading = ""
		}
	}
}

// printTrack offers the rest of the track that has the given introduction, if any is left.
func printTrack(term *terminal.Terminal, at *learner.Position, introduction *route.Stop) {
	var first *course.Exercise
	minutes := 0
	for s := at.Way.Next(introduction); s != nil && s.Section == introduction.Section; s = at.Way.Next(s) {
		if s.Kind == route.Lesson && at.IsOpen(s.Exercise) {
			first = cmp.Or(first, s.Exercise)
			minutes += s.Exercise.Minutes
		}
	}
	if first != nil {
		term.Printf("\n%s (about %s)\n  about  %s\n  test   go tool workshop watch %s\n",
			introduction.Section.Caption(), terminal.HoursAndMinutes(minutes), introduction.Page, first.Name())
	}
}

// opensChapter reports whether e is the route's first exercise in its chapter.
func opensChapter(e *course.Exercise, route []*course.Exercise) bool {
	return slices.Index(e.Chapter().Filter(route), e) == 0
}
