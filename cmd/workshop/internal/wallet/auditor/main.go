// Command auditor starts Consul, and plays and judges the scenarios of the wallet lab. It contains none of
// the learner's code. [wallet.Lab] describes its input and output.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
)

func main() {
	signal.Ignore(syscall.SIGPIPE) // clean up even if the workshop command was killed
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run() error {
	var o wallet.Options
	if err := json.NewDecoder(os.Stdin).Decode(&o); err != nil {
		return fmt.Errorf("invalid options: %w; start the lab with \"go tool workshop lab wallet\"", err)
	}
	signaled, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	ctx, cancel := context.WithCancelCause(signaled)
	defer cancel(nil)
	go func() { // ends with the process
		_, _ = io.Copy(io.Discard, os.Stdin)
		cancel(nil)
	}()

	server, err := startConsul(ctx, o)
	if err != nil {
		return err
	}
	defer server.stop()
	go func() { cancel(server.watch(ctx)) }() // ends with the server
	output := json.NewEncoder(os.Stdout)
	if err := output.Encode(server.Server); err != nil {
		return err
	}

	// A member of exercise 4.17 can't rejoin safely, so each scenario has a cluster of its own.
	results := make([]wallet.Result, len(o.Scenarios))
	errs := make([]error, len(o.Scenarios))
	var playing sync.WaitGroup
	for i, scenario := range o.Scenarios {
		c := newCluster(server, scenario, o)
		defer c.close()
		playing.Go(func() { results[i], errs[i] = play(ctx, c) })
	}
	playing.Wait()
	if slices.ContainsFunc(results, func(r wallet.Result) bool { return r.Unjudged != "" }) {
		select { // if Consul is exiting, its requests fail before watch can report that
		case <-ctx.Done():
		case <-time.After(exitTimeout):
		}
	}
	if err := errors.Join(append(errs, context.Cause(ctx))...); err != nil {
		return err
	}
	if err := output.Encode(results); err != nil {
		return err
	}
	<-ctx.Done() // the learner may want to look at the sessions and keys
	return nil
}
