package start

import (
	"context"
	"path/filepath"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
)

// Verify runs the command verify.
func Verify(ctx context.Context, a *cli.App, args []string) error {
	return runAuthorProgram(ctx, a, "verify", args)
}

// Author runs the command author.
func Author(ctx context.Context, a *cli.App, args []string) error {
	return runAuthorProgram(ctx, a, "author", args)
}

// runAuthorProgram builds cmd/workshop/author, and runs one of its commands in the working directory.
func runAuthorProgram(ctx context.Context, a *cli.App, command string, args []string) error {
	dir, err := filepath.Rel(a.Course.Root, a.Dir)
	if err != nil {
		return err
	}
	bin := filepath.Join(a.Course.Root, ".bin") + string(filepath.Separator)
	if err := a.GoBuild(ctx, "", "-ldflags=-s -w", "-o", bin, "./cmd/workshop/author"); err != nil {
		return err
	}
	return a.RunProgram(ctx, dir, bin+"author", append([]string{command}, args...)...)
}
