package start

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"path/filepath"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
)

// Demo builds and runs cmd/demo, passing args through. It is the equivalent of "make
// demo" for machines without make.
func Demo(ctx context.Context, a *cli.App, args []string) error {
	bin := filepath.Join(a.Course.Root, ".bin")
	if err := a.GoBuild(ctx, "", "-o", bin+string(filepath.Separator), "./cmd/member", "./cmd/demo"); err != nil {
		return err
	}
	return a.RunProgram(ctx, "", filepath.Join(bin, "demo"), append([]string{"-member", filepath.Join(bin, "member")}, args...)...)
}

// Slides serves the slides until it is interrupted.
func Slides(ctx context.Context, a *cli.App, args []string) error {
	address := "127.0.0.1:3999"
	rest, err := cli.ParseFlags("slides", args, func(f *flag.FlagSet) {
		f.StringVar(&address, "http", address, "`address` to listen on")
	})
	if err != nil {
		return err
	}
	if len(rest) > 0 {
		return cli.Usagef("slides takes no arguments, got %q", rest[0])
	}
	bin := filepath.Join(a.Course.Root, ".bin")
	if err := buildInSlides(ctx, a, "slides"); err != nil {
		return err
	}
	a.Term.Printf("Serving the slides at http://%s. Press Ctrl-C to stop.\n", address)
	return a.RunProgram(ctx, "", filepath.Join(bin, "slides"), "-http="+address)
}

// downloadSlides is the command that downloads the dependencies of the book and the slides.
const downloadSlides = "go -C slides mod download"

// buildInSlides builds the named program of the slides module into .bin.
func buildInSlides(ctx context.Context, a *cli.App, name string) error {
	bin := filepath.Join(a.Course.Root, ".bin") + string(filepath.Separator)
	err := a.GoBuild(ctx, "slides", "-ldflags=-s -w", "-o", bin, "./cmd/"+name)
	if errors.Is(err, cli.ErrFailed) {
		return fmt.Errorf("the %s could not be built; if a download failed, run %q in %s while you are online, then try again",
			name, downloadSlides, a.Course.Root)
	}
	return err
}
