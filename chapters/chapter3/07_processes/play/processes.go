package play

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

type (
	// Ping requests a Pong with the same number.
	Ping struct{ Number int }
	// Pong is the reply to a Ping. Process is the ID of the process that replied.
	Pong struct{ Number, Process int }
)

// The heartbeat interval, and how long a node may be silent before it is considered dead.
const (
	heartbeat = 100 * time.Millisecond
	deadAfter = time.Second
)

// config returns the configuration that both nodes use.
func config(opts ...remote.Option) *remote.Config {
	c := remote.Configure("127.0.0.1", 0, append(opts, Types())...)
	c.Heartbeat, c.DeadAfter = heartbeat, deadAfter
	return c
}

// Second runs the process that gets killed. It writes its address to out, then serves
// requests until in reaches EOF, which happens when the first process exits.
func Second(ctx context.Context, maker Maker, in io.Reader, out io.Writer) error {
	pong := actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(Ping); ok {
			ctx.Respond(Pong{m.Number, os.Getpid()})
		}
	})
	place, err := Open(ctx, maker, actor.NewSystem(), config(remote.WithKinds(map[string]*actor.Props{"pong": pong})))
	if err != nil {
		return err
	}
	defer func() { _ = place.Close(ctx) }()
	if _, err := fmt.Fprintln(out, place.Address()); err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, in)
	return err
}

// Result holds the measurements of the first process.
type Result struct {
	Process int           // the process ID that the second process reported
	Asked   time.Duration // the total time for all requests, sent sequentially
	Heard   time.Duration // the time from the kill until the watcher was notified
	Reason  error         // the reason given to the watcher
}

// First runs command, which must call [Second]. It spawns an actor in that process, sends
// it the given number of requests, watches it, and kills the process.
func First(ctx context.Context, maker Maker, command *exec.Cmd, requests int) (r *Result, err error) {
	place, err := Open(ctx, maker, actor.NewSystem(), config())
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, place.Close(ctx)) }()
	address, err := start(command)
	if err != nil {
		return nil, err
	}
	killed := false
	kill := func() {
		if !killed {
			killed = true
			_ = command.Process.Kill()
			_ = command.Wait() // the error only reports the kill
		}
	}
	defer kill()

	pid, err := place.Spawn(ctx, remote.Instance{Address: address, Kind: "pong"})
	if err != nil {
		return nil, err
	}
	r = new(Result)
	began := time.Now()
	for n := range requests {
		pong, err := actor.Ask[Pong](ctx, place.System, pid, Ping{n})
		if err == nil && pong.Number != n {
			err = fmt.Errorf("play: ping %d got pong %d", n, pong.Number)
		}
		if err != nil {
			return nil, err
		}
		r.Process = pong.Process
	}
	r.Asked = time.Since(began)

	heard := watch(place.System, pid)
	began = time.Now()
	kill()
	select {
	case end := <-heard:
		r.Heard, r.Reason = time.Since(began), end.Reason
		return r, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("play: no Terminated message for %v: %w", pid, ctx.Err())
	}
}

// watch spawns an actor that watches pid, and returns once the watch is set up. The
// returned channel receives the notification.
func watch(system *actor.System, pid *actor.PID) <-chan *actor.Terminated {
	watches, heard := make(chan struct{}), make(chan *actor.Terminated, 1)
	system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			ctx.Watch(pid)
			close(watches)
		case *actor.Terminated:
			heard <- m
		}
	}))
	<-watches
	return heard
}

// start runs command and returns the address that it prints.
func start(command *exec.Cmd) (address string, err error) {
	out, err := command.StdoutPipe()
	if err != nil {
		return "", err
	}
	if _, err = command.StdinPipe(); err != nil { // the pipe closes when this process exits
		return "", err
	}
	if err = command.Start(); err != nil {
		return "", err
	}
	address, err = bufio.NewReader(out).ReadString('\n')
	if err != nil {
		return "", errors.Join(fmt.Errorf("play: the second process printed %q and exited: %w", address, err), command.Wait())
	}
	return strings.TrimSpace(address), nil
}
