package main

import (
	"context"
	"errors"
	"flag"
	"path/filepath"
)

// book serves the course until it is interrupted, or exports it. The book is a program of the slides
// module, so that no other command has to download or compile its dependencies.
func book(ctx context.Context, a *app, args []string) error {
	args, exports, err := a.bookArguments(args)
	if err != nil {
		return err
	}
	bin := filepath.Join(a.course.Root, ".bin")
	a.term.println("Building the book, which can take a minute the first time…")
	if err := a.buildInSlides(ctx, "book"); err != nil {
		return err
	}
	err = a.program(ctx, "", filepath.Join(bin, "book"), args...)
	if errors.Is(err, context.Canceled) && !exports {
		return nil // Ctrl-C is the normal way to stop the server
	}
	return err
}

// bookArguments translates the arguments of the book command into those of slides/cmd/book.
func (a *app) bookArguments(args []string) (translated []string, exports bool, err error) {
	var dir, address string
	var noOpen bool
	names, err := flags("book", args, func(f *flag.FlagSet) {
		f.StringVar(&dir, "o", "", "write a static site without your progress to this `directory`, instead of serving")
		f.StringVar(&address, "addr", "", "listen on this loopback `host:port`")
		f.BoolVar(&noOpen, "no-open", false, "don't open a browser")
	})
	if err != nil {
		return nil, false, err
	}
	translated = []string{"-root", a.course.Root}
	if exports = dir != ""; exports {
		if dir, err = filepath.Abs(dir); err != nil {
			return nil, false, err
		}
		translated = append(translated, "-o", dir)
	}
	if address != "" {
		translated = append(translated, "-addr", address)
	}
	if noOpen {
		translated = append(translated, "-open=false")
	}
	if exports && len(names) == 0 {
		return translated, true, nil
	}
	e, err := a.one("book", names)
	if err != nil {
		return nil, false, err
	}
	return append(translated, "-page", e.TextDir()+"/README.md"), exports, nil
}
