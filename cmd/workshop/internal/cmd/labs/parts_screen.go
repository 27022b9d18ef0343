package labs

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/wholewire"
)

// A partsScreen prints a run of "lab parts". All of it fits in 80 columns and 24 rows.
type partsScreen struct {
	*partsRun

	term *terminal.Terminal
}

// partStories says what happens in each scene.
var partStories = map[wholelab.Part]string{
	wholelab.Kinds:     "Three members host different kinds, and each calls all of them.",
	wholelab.Placement: "A third member joins while 100 users are active.",
	wholelab.Lookup:    "20 first calls reach user/123 during its slow start.",
	wholelab.Lease:     "The host of user/123 is paused and replaced, and then wakes up.",
	wholelab.Failover:  "The registry drops a host whose lease is fresh. Another is killed.",
	wholelab.Eviction:  "30 users go idle, and messages arrive during a slow stop.",
	wholelab.Wiring:    "A host is killed while it handles five messages, and more calls follow.",
	wholelab.Wallet:    "Ada deposits $111 each through a kill, lost replies and a pause.",
}

// compilerLines is how much of the compiler's output fits on the screen.
const compilerLines = 4

func (s partsScreen) printSetup(server labproc.Server) {
	if len(s.lines) == 1 {
		report.PrintStory(s.term, string(s.lines[0]), partStories[s.lines[0]])
	} else {
		s.term.Println(s.term.Paint(terminal.Bold, "Three members that are made of the eight parts play a scene for each part."))
	}
	report.PrintConsul(s.term, server, s.Consul, s.Images)
	if !s.hasEnding() { // the path of a request needs every row
		s.term.Println()
	}
}

// follow prints a line for each record that next reports, and then the path of a request if the run reaches its ending.
func (s partsScreen) follow(ctx context.Context, next func(context.Context) (wholelab.Record, error)) (partLines, error) {
	play := func(scene wholelab.Part) (wholelab.Record, labproc.Line, error) {
		if _, failed := s.uncompiled[scene]; failed {
			return wholelab.Record{}, labproc.Line{Outcome: labproc.Failed, Summary: "your code does not compile"}, nil
		}
		s.term.ShowStatus("Playing, which takes about 15 seconds…")
		defer s.term.EraseStatus()
		record, err := next(ctx)
		if err != nil {
			return record, labproc.Line{}, err
		}
		return record, wholelab.JudgePart(scene, record), nil
	}

	lines := partLines{}
	for _, part := range s.lines {
		_, line, err := play(part)
		if err != nil {
			return lines, err
		}
		report.PrintLabLine(s.term, 0, line.Outcome, fmt.Sprintf("%-9s  %-9s  %s", part, s.own[part], line.Summary))
		lines[part] = line
	}
	if !s.reachesEnding(lines) {
		return lines, nil
	}

	record, line, err := play(wholelab.Request)
	if err != nil {
		return lines, err
	}
	lines[wholelab.Request] = line
	if line.Outcome == labproc.Passed {
		s.printPath(wholelab.Path(record))
	} else {
		printParagraph(s.term, "The lab could not follow a request ("+line.Summary+"). "+line.Detail)
	}
	return lines, nil
}

// conclude explains the lines, and says what to do next. It returns cli.ErrFailed unless all pass.
func (s partsScreen) conclude(lines partLines) error {
	part := s.featured(lines)
	request, followedRequest := lines[wholelab.Request]
	switch {
	case followedRequest && request.Outcome.Passes() && lines[part].Outcome.Passes():
		s.printNext()
		return nil
	case followedRequest:
		s.suggest("again", terminal.LabKey, s.command(""))
		return cli.ErrFailed
	case lines[part].Outcome.Passes():
		s.printPlayers()
		s.printNext()
		return nil
	}
	if s.uncompiled[part] == "" { // the compiler's output needs those rows
		s.printPlayers()
	}
	s.printFailure(part, lines[part])
	return cli.ErrFailed
}

func (s partsScreen) suggest(label string, key terminal.Key, command string) {
	s.term.PrintField(label, s.term.Suggest(key, command))
}

// featured returns the part whose line to explain. Any other trouble comes before the failure of a stand-in, which is expected.
func (s partsScreen) featured(lines partLines) wholelab.Part {
	return labproc.Worst(s.lines, func(p wholelab.Part) labproc.Outcome {
		if lines[p].Outcome == labproc.Failed && s.own[p] == wholelab.StandIn {
			return labproc.Skipped // ranks after Unjudged
		}
		return lines[p].Outcome
	})
}

// printPlayers says whose code ran, beyond what the lines show.
func (s partsScreen) printPlayers() {
	var sentences, replaced []string
	for _, part := range wholelab.Parts {
		playsElsewhere := len(s.lines) > 1 || s.lines[0] != part
		if s.own[part] != s.elsewhere[part] && playsElsewhere {
			replaced = append(replaced, s.exercises[part].Title)
		}
	}
	if slices.ContainsFunc(s.lines, func(p wholelab.Part) bool { return s.own[p] == wholelab.StandIn && p != s.without }) {
		sentences = append(sentences, "A naive stand-in plays a part until you start it.")
	}

	switch {
	case s.code == labproc.Solutions:
	case s.runsTogether():
		sentences = append(sentences, s.whoRanTogether())
	case len(s.lines) == 1 && len(replaced) > 0:
		sentences = append(sentences, "The reference solution played "+terminal.Series(replaced, "and")+", which you haven't finished.")
	case len(replaced) == len(wholelab.Parts):
		sentences = append(sentences, "In each scene, the reference solution played the other seven parts.")
	case len(replaced) > 0:
		sentences = append(sentences, "In the other parts' scenes, the reference solution played "+terminal.Series(replaced, "and")+".")
	}
	if len(sentences) > 0 {
		printParagraph(s.term, strings.Join(sentences, " "))
	}
}

func (s partsScreen) printFailure(part wholelab.Part, line labproc.Line) {
	s.term.Println()
	if text := s.explanation(part, line); text != "" {
		report.PrintStory(s.term, string(part), text)
	}
	s.printCompilerOutput(s.uncompiled[part])
	if line.Outcome == labproc.Unjudged {
		s.suggest("again", terminal.LabKey, s.command(part))
		return
	}

	if s.own[part] == wholelab.StandIn {
		s.term.PrintField("stand-in", part.StandInDir())
	}
	if part == s.without {
		restored := s.partsOptions
		restored.without = ""
		s.suggest("restore", terminal.LabKey, restored.command(part))
	} else if s.code == labproc.Mine {
		e := s.exercises[s.culprit(part, line)]
		s.term.PrintField("read", e.Page())
		s.suggest("test", terminal.OnwardKey, "go tool workshop test "+e.Name())
	}
}

// explanation returns the sentences on a line that doesn't pass, or "" if the heading has said it all.
func (s partsScreen) explanation(part wholelab.Part, line labproc.Line) string {
	story := partStories[part]
	if len(s.lines) == 1 {
		story = ""
	}
	culprit := s.culprit(part, line)
	isInOwnCode := culprit.Contains(line.Place) && s.cast(part)[culprit] == wholelab.Yours

	switch {
	case s.uncompiled[part] != "":
		return "The compiler reported:"
	case line.Outcome == labproc.Unjudged:
		return line.Detail + " The lab tried three times. If the machine is busy, stop other programs."
	case s.own[part] == wholelab.StandIn:
		return story
	case part == wholelab.Wallet && line.Place == "": // the detail has the story of one scenario
		return line.Detail
	case line.Place != "" && !isInOwnCode:
		return line.Detail + " That is not your code, so check what your " + s.exercises[part].Title + " returns and passes on."
	}
	return strings.TrimSpace(story + " " + line.Detail)
}

// culprit returns the part of the learner's in which a member crashed or hung, or else the scene's own part.
func (s partsScreen) culprit(scene wholelab.Part, line labproc.Line) wholelab.Part {
	for part, player := range s.cast(scene) {
		if player == wholelab.Yours && part.Contains(line.Place) {
			return part
		}
	}
	return scene
}

func (s partsScreen) printCompilerOutput(output string) {
	isNoise := func(line string) bool { return line == "" || strings.HasPrefix(line, "#") }
	lines := slices.DeleteFunc(strings.Split(output, "\n"), isNoise)
	for _, line := range lines[:min(len(lines), compilerLines)] {
		s.term.Println("  " + line)
	}
}

// whoRanTogether names the players of a run that has the same ones in every scene.
func (s partsScreen) whoRanTogether() string {
	var borrowed []string
	for _, part := range wholelab.Parts {
		if s.own[part] == wholelab.Reference {
			borrowed = append(borrowed, s.exercises[part].Title)
		}
	}

	switch {
	case s.code == labproc.Solutions:
		return "The eight reference solutions ran together."
	case len(borrowed) > 0:
		return "Your parts ran with our " + terminal.Series(borrowed, "and") + "."
	}
	return "All eight parts are yours, and ran together."
}

func (s partsScreen) printPath(steps []wholelab.Step) {
	s.term.Println(s.term.Paint(terminal.Bold, s.whoRanTogether()+" A first call to "+wholewire.Watched+":"))

	previous := ""
	for _, step := range steps {
		member := step.Member
		if member == previous {
			member = ""
		}
		previous = step.Member
		s.term.Printf("  %-2s  %-17s %s\n", member, step.Function, step.Action)
	}
}

func (s partsScreen) printNext() {
	switch {
	case s.code == labproc.Solutions:
	case s.runsTogether() && !s.playsAll():
		s.term.PrintField("next", s.term.Suggest(terminal.LabKey, s.command(""))+" (all eight lines, and then your cluster)")
	default:
		s.suggest("next", terminal.OnwardKey, "go tool workshop")
	}
}
