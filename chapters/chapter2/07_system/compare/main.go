// Command compare benchmarks your actor system against the library's, and lists the
// features that only the library has. It takes about ten seconds.
//
//	go run ./chapters/chapter2/07_system/compare
package main

import (
	"fmt"
	"io"
	"os"
	"testing"
	"text/tabwriter"

	small "github.com/protocluster/workshop/chapters/chapter2/07_system"
	library "github.com/protocluster/workshop/chapters/chapter2/07_system/programs/library"
	yours "github.com/protocluster/workshop/chapters/chapter2/07_system/programs/yours"
)

// beyond lists the features of package actor that your system lacks.
const beyond = `
Features that only package actor has:
  worker pool         idle actors need no goroutine; yours needs one per actor
  system messages     Terminated skips the queue; in yours it waits its turn
  remoting            a PID can refer to an actor in another process (chapter 3)
  precise errors      a caller learns whether its request may have been executed
  restart policies    exponential backoff, and restarting all siblings together
  behaviors           Become, Stash and ReenterAfter
  guards              an actor that has lost its lease handles no messages (chapter 4)
`

func main() {
	if err := run(os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1) //nolint:forbidigo // main sets the exit status
	}
}

func run(out io.Writer) error {
	if err := small.Ready(); err != nil {
		return err
	}
	table := tabwriter.NewWriter(out, 0, 0, 3, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "\tyours\tpackage actor\tyours\tpackage actor\t")
	theirs := library.Loads()
	for i, load := range yours.Loads() {
		mine, model := testing.Benchmark(load.Run), testing.Benchmark(theirs[i].Run)
		if mine.N == 0 || model.N == 0 {
			return fmt.Errorf("compare: benchmark %q failed; run \"go tool workshop test 2.7\" for details", load.Name)
		}
		fmt.Fprintf(table, "%s\t%d ns\t%d ns\t%d allocations\t%d allocations\t\n",
			load.Name, mine.NsPerOp(), model.NsPerOp(), mine.AllocsPerOp(), model.AllocsPerOp())
	}
	if err := table.Flush(); err != nil {
		return err
	}
	_, err := io.WriteString(out, beyond)
	return err
}
