package labs

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/dockerlab"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// dockerCommands lists the Docker lab's subcommands in the order the help shows them.
var dockerCommands = []struct{ name, args, brief string }{
	{"up", "[-code mine] [-users N]", "start the Docker lab; -code is library, solutions or mine"},
	{"status", "", "show the containers and the users on each member"},
	{"predict", "SCENARIO", "predict the outcome of a scenario"},
	{"play", "SCENARIO", "run a scenario: kill, zombie, consul, split, rolling or database"},
	{"kill", "MEMBER", "kill -9 a member (member-2, or owner for that of user/123) or postgres"},
	{"pause", "MEMBER", "freeze a member, like kill -STOP"},
	{"resume", "MEMBER", "resume a paused member"},
	{"partition", "MEMBER FROM", "disconnect a member from consul, postgres, client or another member"},
	{"heal", "[MEMBER FROM]", "heal one partition, or all of them"},
	{"restart", "[MEMBER|all]", "restart a member gracefully, or all members one at a time"},
	{"check", "", "check the cluster's guarantees and score your prediction"},
	{"down", "", "remove the lab's containers, networks and volumes"},
}

// dockerOptions holds the flags shared by the Docker lab's subcommands.
type dockerOptions struct {
	code    string
	port    int
	users   int
	project string
	lookup  string
	forget  bool
}

// up returns the options for starting the lab.
func (o dockerOptions) up() dockerlab.Options {
	return dockerlab.Options{Code: labproc.Code(o.code), Port: o.port, Users: o.users, Lookup: o.lookup, Forget: o.forget}
}

// labDocker runs a subcommand of the Docker lab, or lists those of all labs.
func labDocker(ctx context.Context, a *cli.App, args []string) error {
	o := dockerOptions{}
	rest, err := cli.ParseFlags("lab", args, func(f *flag.FlagSet) {
		f.StringVar(&o.code, "code", string(labproc.Library), "identity lookup that the members run: library, solutions or mine")
		f.IntVar(&o.port, "port", dockerlab.Port, "dashboard port on 127.0.0.1")
		f.IntVar(&o.users, "users", 0, "`number` of users; 0 means 1,000, and 200 suits a small machine")
		f.StringVar(&o.project, "project", dockerlab.Project, "Docker Compose project `name`")
		f.StringVar(&o.lookup, "lookup", "", "pass this `lookup` to cmd/member instead of the one implied by -code")
		f.BoolVar(&o.forget, "forget", false, "run without PostgreSQL, so users lose their visit counts on deactivation")
	})
	for _, l := range localLabs {
		if flagsPrecede := len(rest) > 0 && rest[0] == l.name || err != nil && slices.Contains(args, l.name); flagsPrecede {
			return cli.Usagef(`the flags of the %s lab go after "lab %[1]s"`, l.name)
		}
	}
	if err != nil {
		return err
	}
	l := dockerlab.Open(a.Course, o.project, func(format string, args ...any) { a.Term.Printf(format+"\n", args...) })
	l.SuggestFlags(o.up())
	if len(rest) == 0 {
		return labHelp(ctx, a, l)
	}
	switch verb, rest := rest[0], rest[1:]; verb {
	case "up":
		return labUp(ctx, a, l, o)
	case "images":
		return l.Images(ctx)
	case "serve":
		return l.Serve(ctx)
	case "status":
		return labStatus(ctx, a, l)
	case "predict":
		return labPredict(ctx, a, l, rest)
	case "play":
		return labPlay(ctx, l, rest)
	case "check":
		return labCheck(ctx, a, l)
	case "down":
		if err := l.Down(ctx); err != nil {
			return err
		}
		a.Term.Println("The lab has been removed.")
		return nil
	default:
		if slices.Contains(dockerlab.Verbs, dockerlab.Verb(verb)) {
			return labDo(ctx, a, l, dockerlab.Verb(verb), rest)
		}
		return cli.Usagef("unknown lab command %q; run \"go tool workshop lab -h\" to list the commands", verb)
	}
}

func labHelp(ctx context.Context, a *cli.App, l *dockerlab.Lab) error {
	for _, local := range localLabs {
		usage := strings.TrimSpace(local.name + " " + strings.ReplaceAll(local.args, "...", ""))
		a.Term.Printf("  lab %-28s %s\n", usage, local.brief)
	}
	a.Term.Printf("\nOnly the Docker lab needs Docker. It runs Consul, PostgreSQL, three members,\nand a client that " +
		"sends requests to 1,000 users and serves a dashboard.\n\n")
	for _, c := range dockerCommands {
		a.Term.Printf("  lab %-28s %s\n", strings.TrimSpace(c.name+" "+c.args), c.brief)
	}
	a.Term.Println("\nSee chapters/chapter4/11_lab/README.md for a walkthrough.")
	if s, err := l.Status(ctx); err == nil {
		a.Term.Printf("The lab is running with -code %s at %s\n", s.Code, s.Page)
	}
	return nil
}

func labUp(ctx context.Context, a *cli.App, l *dockerlab.Lab, o dockerOptions) error {
	if !slices.Contains(dockerlab.Codes, labproc.Code(o.code)) {
		return cli.Usagef("unknown -code %q; use library, solutions or mine", o.code)
	}
	if watched, _ := strconv.Atoi(dockerlab.Watched); o.users != 0 && o.users <= watched {
		return cli.Usagef("-users must be more than %d, because the scenarios follow user/%[1]d", watched)
	}
	if labproc.Code(o.code) == labproc.Mine {
		if err := a.Runner.Recheck(ctx); err != nil {
			return err
		}
	}
	began := time.Now()
	up := o.up()
	if e, err := a.Course.Exercise(dockerlab.Exercise); err == nil && up.Code == labproc.Mine {
		up.StandIns = a.Tracker.NotPassed(e.PartExercises())
		report.PrintParts(a.Term, &suite.Result{Exercise: e, StandIns: up.StandIns})
		if unsolved := a.Tracker.NotPassed(e.RequiredParts()); len(unsolved) > 0 {
			a.Term.Printf("%s the lab will run code that has not passed its tests. The library\n"+
				"hides many mistakes, so \"lab check\" may not notice them.\n", a.Term.Paint(terminal.Red, "Warning:"))
			report.PrintUnsolved(a.Term, unsolved)
			a.Term.Println()
		}
	}
	if err := l.Up(ctx, up); err != nil {
		return err
	}
	a.Tracker.RecordLabRun("up -code " + o.code)
	a.Term.Printf("The lab started in %.1f s. Dashboard: http://127.0.0.1:%d\n", time.Since(began).Seconds(), o.port)
	a.Term.Printf("Next, run %q or inject a fault yourself.\nWhen you're done, run %q.\n", l.Command("predict", "kill"), l.Command("down"))
	return nil
}

func labStatus(ctx context.Context, a *cli.App, l *dockerlab.Lab) error {
	s, err := l.Status(ctx)
	if err != nil {
		return err
	}
	fmt.Fprint(a.Term.Out, statusText(s))
	if note := l.Outdated(); note != "" {
		a.Term.Printf("\n%s\n", note)
	}
	return nil
}

// statusText formats s. If the client is unreachable, it omits the fields that come from
// the client.
func statusText(s *dockerlab.Status) string {
	out := new(strings.Builder)
	if s.Silence == "" {
		fmt.Fprintf(out, "%s is running -code %s at epoch %d; "+
			"%d of %d users are unavailable.\n\n", s.Page, s.Code, s.Epoch, s.Unavailable, s.Users)
	} else {
		fmt.Fprintf(out, "%s is running -code %s; user locations are unknown: %s\n\n", s.Page, s.Code, s.Silence)
	}
	for _, r := range s.Rows {
		line := fmt.Sprintf("  %-9s %-8s %-9s", r.Name, r.State, r.Health)
		if s.Silence == "" && slices.Contains(dockerlab.Members, r.Name) {
			view := "in the view"
			if !r.InView {
				view = "not in the view"
			}
			line += fmt.Sprintf(" %4d users  %s", r.Users, view)
		}
		fmt.Fprintln(out, strings.TrimRight(line, " "))
	}
	for _, cut := range s.Cuts {
		fmt.Fprintf(out, "  partitioned: %s\n", cut)
	}
	return out.String()
}

// labDo injects or repairs a fault.
func labDo(ctx context.Context, a *cli.App, l *dockerlab.Lab, verb dockerlab.Verb, args []string) error {
	who, with := "", ""
	if len(args) > 0 {
		who = args[0]
	}
	if len(args) > 1 {
		with = strings.TrimPrefix(strings.Join(args[1:], " "), "from ")
	}
	if verb == dockerlab.Restart {
		if note := l.Outdated(); note != "" {
			a.Term.Printf("%s\n\n", note)
		}
	}
	switch {
	case verb == dockerlab.Heal && who == "":
		return labHealAll(ctx, a, l)
	case verb == dockerlab.Restart && (who == "" || who == "all"):
		return l.RestartAll(ctx)
	case who == "owner":
		owner, err := l.Owner(ctx, dockerlab.Watched)
		if err != nil {
			return err
		}
		who = owner
	}
	if err := l.Do(ctx, verb, who, with); err != nil {
		return err
	}
	text := who
	if with != "" {
		text += " from " + with
	}
	a.Term.Printf("%s %s: done\n", verb, text)
	return nil
}

func labHealAll(ctx context.Context, a *cli.App, l *dockerlab.Lab) error {
	s, err := l.Status(ctx)
	if err != nil {
		return err
	}
	if len(s.Cuts) == 0 {
		a.Term.Println("There are no partitions to heal.")
	}
	for _, cut := range s.Cuts {
		who, with, _ := strings.Cut(cut, " from ")
		if err := labDo(ctx, a, l, dockerlab.Heal, []string{who, with}); err != nil {
			return err
		}
	}
	return nil
}

// labScenario returns the scenario named by args.
func labScenario(command string, args []string) (dockerlab.Scenario, error) {
	if len(args) != 1 {
		return dockerlab.Scenario{}, cli.Usagef("lab %s needs a scenario: kill, zombie, consul, split, rolling or database", command)
	}
	s, err := dockerlab.FindScenario(args[0])
	if err != nil {
		return s, cli.Usagef("%v", err)
	}
	return s, nil
}

func labPredict(ctx context.Context, a *cli.App, l *dockerlab.Lab, args []string) error {
	s, err := labScenario("predict", args)
	if err != nil {
		return err
	}
	if err := l.Predictable(); err != nil { // fail before asking any questions
		return err
	}
	a.Term.Printf("%s: %s.\n", a.Term.Paint(terminal.Bold, s.Name), s.Title)
	fmt.Fprint(a.Term.Out, "How likely is each outcome? Enter a percentage from 0 to 100 (default 50).\n\n")
	p := &dockerlab.Prediction{Scenario: s.Name, Sure: make([]float64, len(s.Statements))}
	for i, statement := range s.Statements {
		if p.Sure[i], err = a.Term.AskPercent(ctx, statement.Text); err != nil {
			return err
		}
	}
	if err := l.Predict(p); err != nil {
		return err
	}
	a.Term.Printf("\nNow inject the fault, by hand or with %q.\nThen run %q.\n", l.Command("play", s.Name), l.Command("check"))
	return nil
}

func labPlay(ctx context.Context, l *dockerlab.Lab, args []string) error {
	s, err := labScenario("play", args)
	if err != nil {
		return err
	}
	l.Log.Printf("%s: %s", s.Name, s.Title)
	if err := l.Play(ctx, s); err != nil {
		return err
	}
	l.Log.Printf("Run %q to see the results.", l.Command("check"))
	return nil
}

// labCheck checks the cluster's guarantees and scores the learner's prediction, if any.
func labCheck(ctx context.Context, a *cli.App, l *dockerlab.Lab) error {
	c, err := l.Check(ctx)
	if err != nil {
		return err
	}
	a.Term.Printf("%s\n\n", c.Timeline)
	for _, f := range c.Findings {
		report.PrintLabLine(a.Term, 0, f.Outcome(), f.Text)
	}
	a.Term.Printf("\n%s\n\nFull report: %s\n", c.Credit, c.File)
	if c.Prediction != nil {
		printScore(a, c)
	}
	if c.Unscored != "" {
		a.Term.Printf("\nYour prediction was not scored, because %s\nIt is kept until you play the scenario again or restart the lab.\n",
			c.Unscored)
	}
	if !c.OK() {
		return cli.ErrFailed
	}
	return nil
}

// printScore prints and saves the score of a prediction.
func printScore(a *cli.App, c *dockerlab.Checked) {
	a.Term.Printf("\nYour predictions for %s:\n", c.Scenario.Name)
	for i, s := range c.Scenario.Statements {
		outcome := "no "
		if s.True(c.Facts) {
			outcome = "yes"
		}
		a.Term.Printf("  %s  you said %3.0f%%  %s\n", outcome, 100*c.Prediction.Sure[i], s.Text)
	}
	score := c.Prediction.Score(*c.Scenario, c.Facts)
	a.Term.Printf("Your score: %.2f (0 is perfect; always answering 50 scores 0.25).\n", score)
	e, err := a.Course.Exercise(dockerlab.Exercise)
	if err != nil {
		return // without a lab exercise, there is no record to save the score in
	}
	a.Tracker.Update(e, func(r *progress.Record) {
		r.Predictions = append(r.Predictions, progress.Prediction{At: time.Now().UTC(), Tests: len(c.Scenario.Statements), Score: score})
	})
}
