package labs

import (
	"context"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/gobuild"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
)

// localLabs lists the labs that need no Docker. Each has flags of its own.
var localLabs = []struct {
	name, args  string
	brief       string // for the list of labs
	description string // for -h
	run         func(ctx context.Context, a *cli.App, args []string) error
}{
	{
		name: "parts", args: "[PART...]", run: labParts, brief: "run a cluster of your eight parts",
		description: "run a cluster that is made of your eight parts, and show the harm that each prevents; the parts are " +
			terminal.Series(wholelab.Parts, "and") + ", and all run by default",
	},
	{
		name: "wallet", args: "[SCENARIO...]", run: labWallet, brief: "score your wallet on Consul",
		description: "score your lease, wallet and balance on Consul; the scenarios are " +
			terminal.Series(wallet.Scenarios, "and") + ", and all run by default",
	},
	{
		name: "scratch", args: "[SCENARIO...]", run: labScratch, brief: "judge a whole member of your own",
		description: "judge your member of From scratch on Consul; all scenarios run by default",
	},
	{
		name: "whole", run: labWhole, brief: "run your member of Whole cluster",
		description: "run your member of Whole cluster as three processes, and kill, restart and pause the host of user/123",
	},
}

// Run runs the lab that args names, or else a subcommand of the Docker lab. Without args, it runs the lab of the learner's
// current step, or else the parts lab.
func Run(ctx context.Context, a *cli.App, args []string) error {
	if len(args) == 0 {
		at, err := a.Tracker.Position()
		if err != nil {
			return err
		}
		args = strings.Fields(currentLab(at))
	}
	for _, l := range localLabs {
		if len(args) > 0 && args[0] == l.name {
			return l.run(ctx, a, args[1:])
		}
	}
	return labDocker(ctx, a, args)
}

// currentLab returns the arguments that run the lab of the learner's current step, or else the parts lab.
func currentLab(at *learner.Position) string {
	if due := at.Way.DueLab(); due != nil {
		return at.Way.LabAfter(due).Command
	}
	switch e := at.Current(); {
	case !at.IsOpen(e):
	case e.Judged:
		return "scratch"
	case e.ID == report.WholeClusterID:
		return "whole"
	case at.Way.LabAfter(e) != nil && !at.Way.OmitsLab(e):
		return at.Way.LabAfter(e).Command
	}
	return "parts"
}

// Help lists the labs and the subcommands of the Docker lab.
func Help(ctx context.Context, a *cli.App) error { return labDocker(ctx, a, nil) }

// Usage returns the arguments and the description of the named lab, if it has its own.
func Usage(name string) (args, description string, ok bool) {
	for _, l := range localLabs {
		if l.name == name {
			return l.name + " " + l.args, l.description, true
		}
	}
	return "", "", false
}

func codeFlag(f *flag.FlagSet, code *labproc.Code) {
	f.Func("code", "`whose` code to run: mine (the default) or solutions", cli.OneOf(code, []labproc.Code{labproc.Mine, labproc.Solutions}))
}

func consulFlag(f *flag.FlagSet, source *labproc.Source) {
	f.Func("consul", "use this `source` of Consul: "+terminal.Series(labproc.Sources, "or")+"; the default is the first that is available",
		cli.OneOf(source, labproc.Sources))
}

// repeatFlags returns the text that gives another command the same values of codeFlag and consulFlag.
func repeatFlags(code labproc.Code, source labproc.Source) (text string) {
	if code != labproc.Mine {
		text += " -code " + string(code)
	}
	if source != "" {
		text += " -consul " + string(source)
	}
	return text
}

// selectNamed returns those of all that are named, in their own order. Without names, it returns all. The noun is for errors.
func selectNamed[T ~string](noun string, all []T, names []string) ([]T, error) {
	for _, name := range names {
		if !slices.Contains(all, T(name)) {
			return nil, cli.Usagef("unknown %s %q; use %s", noun, name, terminal.Series(all, "or"))
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(one T) bool { return len(names) > 0 && !slices.Contains(names, string(one)) }), nil
}

const compiling = "Compiling the lab, which can take a minute the first time…"

// A builder is a method of [wholelab.Programs] that compiles a lab.
type builder func(p wholelab.Programs, ctx context.Context, n gobuild.Notifier, root, overlay string) error

// build compiles the named lab with the code that plan selects.
func build(ctx context.Context, a *cli.App, compile builder, name string, code labproc.Code, plan *variant.Plan,
) (wholelab.Programs, error) {
	overlay, err := plan.Write(a.Course.Root)
	if err != nil {
		return "", err
	}
	a.Term.ShowStatus(compiling)
	defer a.Term.EraseStatus()
	dir := wholelab.Programs(filepath.Join(a.Course.Root, variant.Cache, fmt.Sprint(name, "-", code)))
	return dir, compile(dir, ctx, a.Term, a.Course.Root, overlay)
}

// startJudge calls start, and shows a status until Consul is ready.
func startJudge[O, J any](ctx context.Context, a *cli.App, start func(context.Context, O) (J, error), options O) (J, error) {
	a.Term.ShowStatus("Starting Consul…")
	defer a.Term.EraseStatus()
	return start(ctx, options)
}

func printParagraph(term *terminal.Terminal, text string) { term.Println("\n" + term.Wrap(text, "")) }
