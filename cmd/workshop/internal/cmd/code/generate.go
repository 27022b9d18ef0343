package code

import (
	"context"
	"flag"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
)

// Generate generates Go code from an exercise's .proto files: messages, the gRPC client
// and server, and typed grains. It does not need protoc.
func Generate(ctx context.Context, a *cli.App, args []string) error {
	names, err := cli.ParseFlags("generate", args, func(*flag.FlagSet) {})
	if err != nil {
		return err
	}
	e, err := a.OneExercise("generate", names)
	if err != nil {
		return err
	}
	names, err = runner.ProtoFiles(e)
	if err != nil {
		return err
	}
	if len(names) == 0 {
		return cli.Usagef("%s has no .proto file, so there is nothing to generate", e.Title)
	}
	problems, err := runner.Generate(ctx, a.Term, a.Course.Root, e)
	if err != nil {
		return err
	}
	if len(problems) > 0 {
		fmt.Fprintln(a.Term.Stderr, strings.Join(problems, "\n"))
		return cli.ErrFailed
	}
	return nil
}
