// Slides serves the workshop's slide decks, or exports them as PDF files.
//
// Usage:
//
//	slides [-content dir] [-http host:port]
//	slides [-content dir] -pdf dir
//
// Exporting requires Chromium or Google Chrome. Set CHROMIUM to its path if it isn't in PATH.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"time"

	"github.com/protocluster/workshop/slides"
)

func main() {
	content := flag.String("content", "slides", "`directory` that contains the decks")
	address := flag.String("http", "127.0.0.1:3999", "`address` to listen on")
	pdf := flag.String("pdf", "", "write PDF files to this `directory` instead of serving the decks")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	var err error
	if *pdf != "" {
		err = export(ctx, *content, *pdf)
	} else {
		err = serve(ctx, *content, *address)
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// serve serves the decks until ctx is done.
func serve(ctx context.Context, content, address string) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return fmt.Errorf("slides: %w", err)
	}
	server := &http.Server{Handler: slides.Handler(content), ReadHeaderTimeout: 10 * time.Second}
	context.AfterFunc(ctx, func() { _ = server.Close() })
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("slides: %w", err)
	}
	return nil
}

// export prints each deck to a PDF file in out.
func export(ctx context.Context, content, out string) error {
	chromium, err := findChromium()
	if err != nil {
		return err
	}
	decks, err := slides.ReadAll(content)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(out, 0o750); err != nil {
		return fmt.Errorf("slides: %w", err)
	}
	server := httptest.NewServer(slides.Handler(content))
	defer server.Close()
	for _, deck := range decks {
		if deck.Err != nil {
			return deck.Err
		}
		name := filepath.Base(deck.File)
		file := filepath.Join(out, strings.TrimSuffix(name, ".slide")+".pdf")
		// The sandbox works neither as root nor under Ubuntu's AppArmor policy, and the browser loads only the slides.
		args := []string{"--headless", "--no-sandbox", "--no-pdf-header-footer", "--print-to-pdf=" + file, server.URL + "/" + name}
		_ = os.Remove(file) // Chromium can exit successfully without writing it.
		output, err := exec.CommandContext(ctx, chromium, args...).CombinedOutput()
		if err == nil {
			_, err = os.Stat(file)
		}
		if err != nil {
			return fmt.Errorf("slides: export %s: %w\n%s", name, err, output)
		}
		fmt.Fprintln(os.Stdout, file)
	}
	return nil
}

func findChromium() (string, error) {
	if program := os.Getenv("CHROMIUM"); program != "" {
		return program, nil
	}
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome", "google-chrome-stable"} {
		if program, err := exec.LookPath(name); err == nil {
			return program, nil
		}
	}
	return "", errors.New("slides: Chromium not found; install it, or set CHROMIUM to the path of Chromium or Google Chrome")
}
