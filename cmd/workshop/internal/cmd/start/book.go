package start

import (
	"context"
	"errors"
	"flag"
	"os/exec"
	"path/filepath"
	"regexp"
	"sync"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/gobuild"
	"github.com/protocluster/workshop/internal/process"
)

// Book serves the course until it is interrupted, or exports it. The book is a program of the slides
// module, so that no other command has to download or compile its dependencies.
func Book(ctx context.Context, a *cli.App, args []string) error {
	args, exports, err := bookArguments(a, args)
	if err != nil {
		return err
	}
	program, err := buildBook(ctx, a)
	if err != nil {
		return err
	}
	err = a.RunProgram(ctx, "", program, args...)
	if errors.Is(err, context.Canceled) && !exports {
		return nil // Ctrl-C is the normal way to stop the server
	}
	return err
}

// buildBook builds the book's program, and returns its path.
func buildBook(ctx context.Context, a *cli.App) (string, error) {
	a.Term.Println("Building the book, which can take a minute the first time…")
	return filepath.Join(a.Course.Root, ".bin", "book"), buildInSlides(ctx, a, "book")
}

// offerBook asks whether to open the book, and compiles it until the learner answers.
func offerBook(ctx context.Context, a *cli.App) (bool, error) {
	var compiler sync.WaitGroup
	defer compiler.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if a.Term.IsInteractive {
		build := gobuild.Command{Dir: filepath.Join(a.Course.Root, "slides"), Args: []string{"./book"}}
		compiler.Go(func() { _ = build.Run(ctx) }) // buildBook reports any error
	}
	return a.Term.Offer(ctx, "Open the book in your browser, and run the tests whenever you save?")
}

var bookAddress = regexp.MustCompile(`http://[^/\s]+/`)

// openBook serves the book in the background until stop is called, and opens the named file's page in a browser.
func openBook(ctx context.Context, a *cli.App, page string) (address string, stop func(), err error) {
	program, err := buildBook(ctx, a)
	if err != nil {
		return "", nil, err
	}
	server, err := process.Start(exec.CommandContext(ctx, program, "-root", a.Course.Root, "-page", page))
	if err != nil {
		return "", nil, err
	}
	err = server.Await(ctx, func(context.Context) bool {
		address = bookAddress.FindString(server.Output())
		return address != ""
	})
	return address, server.Kill, err
}

// bookArguments translates the arguments of the book command into those of slides/cmd/book.
func bookArguments(a *cli.App, args []string) (translated []string, exports bool, err error) {
	var dir, address, host string
	var noOpen bool
	names, err := cli.ParseFlags("book", args, func(f *flag.FlagSet) {
		f.StringVar(&dir, "o", "", "write a static site without your progress to this `directory`, instead of serving")
		f.StringVar(&address, "addr", "", "listen on this loopback `host:port`")
		f.StringVar(&host, "allow-host", "", "also answer requests for this host `name`, such as that of a hosted editor's proxy")
		f.BoolVar(&noOpen, "no-open", false, "don't open a browser")
	})
	if err != nil {
		return nil, false, err
	}
	translated = []string{"-root", a.Course.Root}
	if exports = dir != ""; exports {
		if dir, err = filepath.Abs(dir); err != nil {
			return nil, false, err
		}
		translated = append(translated, "-o", dir)
	}
	if address != "" {
		translated = append(translated, "-addr", address)
	}
	if host != "" {
		translated = append(translated, "-allow-host", host)
	}
	if noOpen {
		translated = append(translated, "-open=false")
	}
	if exports && len(names) == 0 {
		return translated, true, nil
	}
	e, err := a.OneExercise("book", names)
	if err != nil {
		return nil, false, err
	}
	page := e.Page()
	if at, err := a.Tracker.Position(); err == nil && len(names) == 0 && e == at.Current() {
		page = at.Page()
	}
	return append(translated, "-page", page), exports, nil
}
