// Command pingpong exchanges messages between two processes, first over your transport
// and then over the library's. Each time, it kills the second process and reports how
// long the first one took to notice.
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

// second is the argument that makes this program act as the second process. The
// transport's name follows it.
const second = "second"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt) //nolint:forbidigo // the program's root context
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
	const requests, timeout = 10_000, time.Minute
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	table := tabwriter.NewWriter(out, 0, 0, 3, ' ', 0)
	fmt.Fprintf(table, "\tround trip\tkill detected after\treason\n")
	for _, name := range []string{"yours", "library"} {
		command := exec.CommandContext(ctx, program, second, name)
		command.Stderr = os.Stderr
		r, err := play.First(ctx, remotes[name], command, requests)
		if err != nil {
			return err
		}
		asked, heard := (r.Asked / requests).Round(time.Microsecond), r.Heard.Round(time.Millisecond)
		fmt.Fprintf(table, "%s\t%v\t%v\t%v\n", name, asked, heard, r.Reason)
	}
	return table.Flush()
}
