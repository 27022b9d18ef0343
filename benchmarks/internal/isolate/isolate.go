// Package isolate runs each contender in its own process, so that contenders do not share
// a heap, goroutines or timers. A contender that is waiting for its turn does only the
// background work of an idle member.
package isolate

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"runtime"
	"strings"
	"time"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/process"
)

// Server is the server name that makes a process host a contender.
const Server = "contender"

// runTimeout exceeds the duration of any run.
const runTimeout = time.Hour

// Contender returns a contender that runs in a separate process. program is a build of
// the benchmarks, and args identify the contender to it. Open starts the process, and
// Close stops it.
func Contender(program, name string, args ...string) bench.Contender {
	return bench.Contender{Name: name, Open: func(ctx context.Context) (*bench.Instance, error) {
		p, err := process.StartProgram(ctx, program, Server, args...)
		if err != nil {
			return nil, err
		}
		return &bench.Instance{
			Run:   func(ctx context.Context) (bench.Sample, error) { return run(ctx, p.Address) },
			Close: p.Stop,
		}, nil
	}}
}

// run asks the process at address to perform one run.
func run(ctx context.Context, address string) (sample bench.Sample, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+address, nil)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return nil, fmt.Errorf("isolate: %w", err)
	}
	defer func() { err = errors.Join(err, response.Body.Close()) }()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = errors.New(strings.TrimSpace(string(text)))
	}
	if err == nil {
		err = json.Unmarshal(text, &sample)
	}
	return sample, err
}

// Serve returns a server that hosts the contender that find returns for its arguments.
func Serve(find func(args []string) (bench.Contender, error)) process.Server {
	return func(ctx context.Context, args []string, ready func(address string)) error {
		c, err := find(args)
		if err != nil {
			return err
		}
		instance, err := c.Open(ctx)
		if err != nil {
			return err
		}
		err = listen(ctx, instance, ready)
		if instance.Close != nil {
			err = errors.Join(err, instance.Close())
		}
		return err
	}
}

// listen runs instance once for each HTTP request, until ctx is done.
func listen(ctx context.Context, instance *bench.Instance, ready func(address string)) error {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		runtime.GC()                                                // don't charge this run for the previous run's garbage
		ctx, cancel := context.WithTimeout(r.Context(), runTimeout) // all contenders run with a deadline
		defer cancel()
		sample, err := instance.Run(ctx)
		if err == nil {
			err = json.NewEncoder(w).Encode(sample)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})}
	context.AfterFunc(ctx, func() { _ = server.Close() })
	ready(l.Addr().String())
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
