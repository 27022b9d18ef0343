// Command author runs the commands verify and author of "go tool workshop", which builds and starts it. It is a separate
// program so that a learner's first command doesn't compile the checks.
package main

import (
	"os"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/author"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

func main() {
	ctx, stop := cli.Interruptible()
	err := author.Dispatch(ctx, os.Args[1:], terminal.New(os.Stdin, os.Stdout, os.Stderr))
	if ctx.Err() != nil {
		err = cli.ErrFailed // the workshop command reports the interruption
	}
	stop()
	os.Exit(cli.ExitStatus(err, os.Stderr))
}
