package service

import (
	"context"
	"errors"
	"flag"
	"os"
	"os/signal"
	"regexp"
	"syscall"

	"github.com/protocluster/workshop/internal/program"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// Main is like [Run], but is meant to be the whole of a main function. It runs until the
// process receives SIGINT or SIGTERM. If Run fails, Main prints the error and exits with
// status 1. SIGINT, or a second SIGTERM, skips the rest of -shutdown-delay.
//
// Main also gives the heap a floor, so that the garbage collector runs less often. The floor is
// 32 MiB, or a sixteenth of a container's memory limit if that is less. There is none if GOGC or
// GOMEMLIMIT is set, or if the program has changed either with runtime/debug by the time kinds returns.
func Main(name string, kinds func(store state.Store) []cluster.Kind, opts ...Option) {
	signals := make(chan os.Signal, 4)
	signal.Notify(signals, syscall.SIGTERM, os.Interrupt)
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt) //nolint:forbidigo // the program starts here
	ownProcess := func(p *program.Program) { p.OwnsProcess = true }
	err := runProgram(ctx, signals, name, kinds, append([]Option{ownProcess}, opts...))
	stop()
	signal.Stop(signals)
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		printLine(os.Stderr, err.Error())
		os.Exit(1) //nolint:forbidigo // the program ends here
	}
}

// Run parses the command line and the environment, opens the store, and joins the cluster
// with the kinds that kinds returns. It serves them until ctx is done or an operator drains
// the member, and for -shutdown-delay after that. It then leaves the cluster. If the command
// line names a subcommand, such as admin, Run runs that instead. After printing help, it
// returns [flag.ErrHelp].
//
// The name appears in messages, and is the default name of the cluster and of its SQLite
// file. Run closes the store before it returns.
func Run(ctx context.Context, name string, kinds func(store state.Store) []cluster.Kind, opts ...Option) error {
	return runProgram(ctx, nil, name, kinds, opts)
}

// runProgram implements Run. The signals, which may be nil, can end the shutdown delay.
func runProgram(ctx context.Context, signals <-chan os.Signal, name string, kinds func(state.Store) []cluster.Kind, opts []Option) error {
	p := &program.Program{Name: name, Kinds: kinds, Args: os.Args[1:], Getenv: os.Getenv, Stdout: os.Stdout, Stderr: os.Stderr}
	for _, opt := range opts {
		opt(p)
	}
	if name == "" || kinds == nil && p.Host == nil {
		return errors.New("service: Run and Main require a name and a function that returns the kinds")
	}
	if err := command(ctx, p, signals); err != nil {
		return &operatorError{name, err}
	}
	return nil
}

// command runs the subcommand named by the first argument, or else the mode selected by
// the flags.
func command(ctx context.Context, p *program.Program, signals <-chan os.Signal) error {
	if len(p.Args) > 0 && p.Args[0] == "admin" {
		return runAdmin(ctx, p)
	}
	if len(p.Args) > 0 && p.Args[0] == "state" {
		return showState(ctx, p)
	}
	c, err := parseConfig(p)
	switch {
	case err != nil:
		return err
	case c.version:
		printLine(p.Stdout, p.Name+" "+version())
		return nil
	case c.probe != "":
		return c.runProbe(ctx, p.Stdout)
	}
	if err := c.runParent(p.Stdout); err != nil {
		return err
	}
	return run(ctx, c, signals, p.Stdout)
}

// An operatorError is an error as an operator sees it: it names the program and its flags,
// and contains no secrets.
type operatorError struct {
	program string
	err     error
}

var errorPrefix = regexp.MustCompile(`(?m)^member: `)

func (e *operatorError) Error() string {
	return errorPrefix.ReplaceAllLiteralString(forOperator(e.err.Error()), e.program+": ")
}

func (e *operatorError) Unwrap() error { return e.err }
