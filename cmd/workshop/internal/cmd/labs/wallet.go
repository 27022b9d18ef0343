package labs

import (
	"context"
	"flag"
	"path/filepath"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/browse"
	"github.com/protocluster/workshop/internal/verdict"
)

// walletOptions holds the command line of "lab wallet".
type walletOptions struct {
	wallet.Options

	code        labproc.Code
	keep, trace bool
}

// labWallet runs the wallet lab, and prints its scoreboard.
func labWallet(ctx context.Context, a *cli.App, args []string) error {
	o, err := parseWalletOptions(args)
	if err != nil {
		return err
	}
	o.Images = labproc.ConsulImages()
	o.TraceDir = filepath.Join(a.Course.Root, ".workshop", "traces")
	board := &scoreboard{term: a.Term, course: a.Course, options: o}
	done := func() {}
	if o.scores() {
		done = a.Runner.MarkRunning(ctx, verdict.WalletLab)
	}
	defer done()
	programs, err := buildWallet(ctx, a, board)
	if err != nil {
		return err
	}
	if err := board.askPrediction(ctx); err != nil {
		return err
	}
	running, err := startJudge(ctx, a, programs.StartWallet, o.Options)
	if err != nil {
		return err
	}
	defer running.Close()
	board.printSetup(running.Server)

	a.Term.ShowStatus("Injecting the faults, and waiting for the takeovers…")
	results, err := running.Next(ctx)
	a.Term.EraseStatus()
	if err != nil {
		return err
	}
	board.print(results)
	saveScore(a.Runner, board, results)
	done() // the lab may be kept running
	if o.code == labproc.Mine {
		a.Tracker.RecordLabRun("wallet")
	}
	worst := labproc.Worst(results, wallet.Result.Outcome)
	if o.trace && worst.Trace != "" {
		openLabTrace(ctx, a, worst.Trace)
	}
	if o.keep {
		board.printAddresses(running.Server)
		<-ctx.Done()
	}
	if !worst.Outcome().Passes() {
		return cli.ErrFailed
	}
	return nil
}

func openLabTrace(ctx context.Context, a *cli.App, file string) {
	a.Term.Printf("\n%s\n", file)
	if browse.Open(ctx, file) != nil {
		a.Term.Println("Open this file in a browser.")
	}
}

func parseWalletOptions(args []string) (walletOptions, error) {
	o := walletOptions{code: labproc.Mine}
	names, err := cli.ParseFlags("lab wallet", args, func(f *flag.FlagSet) {
		f.Func("without", "take away one `repair`: "+terminal.Series(wallet.Repairs, "or"), cli.OneOf(&o.Without, wallet.Repairs))
		consulFlag(f, &o.Consul)
		codeFlag(f, &o.code)
		f.BoolVar(&o.Expire, "expire", false, "wait 20 s for Consul to end a silent member's session, instead of ending it")
		f.BoolVar(&o.keep, "keep", false, "keep Consul and the members running until Ctrl-C, so that you can look at the sessions and keys")
		f.BoolVar(&o.trace, "trace", false, "open the trace of the first failure, or of the scenario that you name: "+
			terminal.Series(wallet.Scenarios, "or"))
	})
	if err != nil {
		return o, err
	}
	o.Command = "go tool workshop lab wallet" + repeatFlags(o.code, o.Consul)
	if o.Expire {
		o.Command += " -expire"
	}
	o.Scenarios, err = selectNamed("scenario", wallet.Scenarios, names)
	return o, err
}

// PrepareWallet compiles the wallet lab, with the learner's code as it is now.
func PrepareWallet(ctx context.Context, a *cli.App) error {
	_, err := buildWallet(ctx, a, &scoreboard{options: walletOptions{code: labproc.Mine}})
	return err
}

// buildWallet compiles the lab, and tells board which exercises haven't passed. The reference stands in
// only for placement, because the lab exists to show what unsolved code does.
func buildWallet(ctx context.Context, a *cli.App, board *scoreboard) (wholelab.Programs, error) {
	if board.options.code == labproc.Mine {
		if err := a.Runner.Recheck(ctx); err != nil {
			return "", err
		}
	}
	var plan variant.Plan
	for _, id := range wallet.Exercises {
		e, err := a.Course.Exercise(id)
		if err != nil {
			return "", err
		}
		standsIn := id == wallet.PlacementExercise && !a.Tracker.HasPassed(e)
		if standsIn {
			board.standIn = true
		}
		if id != wallet.PlacementExercise && board.options.code == labproc.Mine && !a.Tracker.HasPassed(e) && !learner.HasSolution(e) {
			board.unsolved = append(board.unsolved, e)
		}
		if standsIn || board.options.code == labproc.Solutions {
			if err := plan.Solution(e); err != nil {
				return "", err
			}
		}
	}
	return build(ctx, a, wholelab.Programs.BuildWallet, "wallet", board.options.code, &plan)
}
