// Book serves the course as a web site on this machine, or exports it as a static site.
// Learners run it with "go tool workshop book".
//
// Usage:
//
//	book [-root dir] [-addr host:port] [-allow-host name] [-open=false] [-page file]
//	book [-root dir] -o dir
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/protocluster/workshop/internal/browse"
	"github.com/protocluster/workshop/slides/book"
)

type options struct {
	root, out, address, page string
	allowed                  []string // at most one host name
	open                     bool
}

func main() {
	var o options
	flag.StringVar(&o.root, "root", ".", "`directory` of the workshop's clone")
	flag.StringVar(&o.out, "o", "", "write a static site to this `directory` instead of serving the book")
	flag.StringVar(&o.address, "addr", "127.0.0.1:3998", "loopback `address` to listen on")
	flag.Func("allow-host", "also answer requests for this host `name`", func(text string) error {
		name, err := hostName(text)
		o.allowed = []string{name}
		return err
	})
	flag.StringVar(&o.page, "page", "README.md", "`file` to open first, relative to the clone")
	flag.BoolVar(&o.open, "open", true, "open the book in a browser")
	flag.Parse()

	if err := run(context.Background(), o); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options) error {
	clone, err := os.OpenRoot(o.root)
	if err != nil {
		return fmt.Errorf("book: %w", err)
	}
	defer clone.Close()
	if o.out == "" {
		return serve(ctx, clone, o)
	}
	if err := book.Export(ctx, clone, o.out); err != nil {
		return err
	}
	fmt.Fprintf(os.Stdout, "Exported the book as of the last commit. Its first page is %s\n", filepath.Join(o.out, "index.html"))
	return nil
}

// serve serves the book until the program is interrupted.
func serve(ctx context.Context, clone *os.Root, o options) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()
	handler, err := book.Handler(clone, o.allowed...)
	if err != nil {
		return err
	}
	listener, err := listen(ctx, o.address)
	if err != nil {
		return fmt.Errorf("book: %w", err)
	}
	first := url.URL{Scheme: "http", Host: listener.Addr().String(), Path: book.Address(filepath.ToSlash(o.page))}
	fmt.Fprintf(os.Stdout, "The book is at %s\nLeave it running, and run the tests in another terminal. Press Ctrl+C to stop.\n", &first)
	if o.open && browse.Open(ctx, first.String()) != nil {
		fmt.Fprintln(os.Stdout, "No browser could be started, so open that address yourself.")
	}
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second}
	context.AfterFunc(ctx, func() { _ = server.Close() })
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("book: %w", err)
	}
	return nil
}

// hostName returns the host name in text, which may be a whole URL.
func hostName(text string) (string, error) {
	if !strings.Contains(text, "://") {
		text = "//" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || strings.ContainsAny(u.Host, "*,") {
		return "", errors.New("use the one host name in your browser's address bar, such as 3998-editor.example.com")
	}
	return u.Hostname(), nil
}

// listen listens on a loopback address, or on another port of its host if that fails.
func listen(ctx context.Context, address string) (net.Listener, error) {
	host, port, err := net.SplitHostPort(address)
	if host == "" {
		host = "127.0.0.1"
	}
	if _, badPort := strconv.ParseUint(port, 10, 16); err != nil || badPort != nil || !book.IsLoopback(host) {
		return nil, fmt.Errorf("-addr %q is not a loopback address such as 127.0.0.1:3998; to share the book, export it with -o", address)
	}
	var config net.ListenConfig
	if listener, err := config.Listen(ctx, "tcp", net.JoinHostPort(host, port)); err == nil {
		return listener, nil
	}
	return config.Listen(ctx, "tcp", net.JoinHostPort(host, "0"))
}
