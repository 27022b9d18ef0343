// Command pingpong has two processes talk to each other over the learner's remote, and over
// the library's. Then it kills one of them, and says when the other was told.
//
//	go run ./chapters/chapter3/07_processes/pingpong
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"text/tabwriter"
	"time"

	processes "github.com/protocluster/workshop/chapters/chapter3/07_processes"
	"github.com/protocluster/workshop/chapters/chapter3/07_processes/play"
)

// second is the argument before the name of a remote, for the process that is killed.
const second = "second"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt) //nolint:forbidigo // a program begins here
	err := run(ctx, os.Args[1:], os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1) //nolint:forbidigo // main sets the exit status
	}
}

func run(ctx context.Context, args []string, out io.Writer) error {
	remotes := map[string]play.Maker{"yours": play.Yours, "library": play.Library}
	switch {
	case len(args) == 2 && args[0] == second && remotes[args[1]] != nil:
		return play.Second(ctx, remotes[args[1]], os.Stdin, out)
	case len(args) > 0:
		return errors.New("pingpong takes no arguments")
	}
	if err := processes.Ready(); err != nil {
		return err
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	const questions, patience = 10_000, time.Minute
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	table := tabwriter.NewWriter(out, 0, 0, 3, ' ', 0)
	fmt.Fprintf(table, "\ta question\ttold of the kill after\tbecause\n")
	for _, name := range []string{"yours", "library"} {
		command := exec.CommandContext(ctx, program, second, name)
		command.Stderr = os.Stderr
		r, err := play.First(ctx, remotes[name], command, questions)
		if err != nil {
			return err
		}
		asked, heard := (r.Asked / questions).Round(time.Microsecond), r.Heard.Round(time.Millisecond)
		fmt.Fprintf(table, "%s\t%v\t%v\t%v\n", name, asked, heard, r.Reason)
	}
	return table.Flush()
}
