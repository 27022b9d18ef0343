package checker

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"time"
)

// A Reporter sends one process's reports to the [Server]. Once a method has returned nil,
// the report is delivered even if the process is killed. A Reporter is safe for
// concurrent use. Its methods block while the server is busy.
type Reporter struct {
	address  string
	process  string
	journal  net.Conn
	reported atomic.Uint64
	idle     chan *storageConn // idle storage connections
}

// storageConn is a connection for storage requests.
type storageConn struct {
	net.Conn
	responses *json.Decoder
}

// maxIdle is the maximum number of idle storage connections.
const maxIdle = 64

// Dial connects to the server at address. The process name must be unique.
func Dial(ctx context.Context, address, process string) (*Reporter, error) {
	d := &Reporter{address: address, process: process, idle: make(chan *storageConn, maxIdle)}
	conn, err := d.dial(ctx)
	if err != nil {
		return nil, err
	}
	d.journal = conn
	return d, nil
}

// dial opens a connection and sends the process name.
func (d *Reporter) dial(ctx context.Context) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", d.address)
	if err == nil {
		err = write(conn, message{Process: d.process})
	}
	if err != nil {
		return nil, fmt.Errorf("checker: %w", err)
	}
	return conn, nil
}

// write sends v as one line of JSON in a single call, after which the kernel is
// responsible for delivering it.
func write(to io.Writer, v any) error {
	line, err := json.Marshal(v)
	if err == nil {
		_, err = to.Write(append(line, '\n'))
	}
	return err
}

// Enter reports the start of a handler. If it fails, the caller must not handle the
// message.
func (d *Reporter) Enter(e Entry) error { return d.send(message{Enter: &e}) }

// Exit reports the end of a handler.
func (d *Reporter) Exit(e Exit) error { return d.send(message{Exit: &e}) }

// Complete reports a finished request.
func (d *Reporter) Complete(o Operation) error { return d.send(message{Operation: &o}) }

func (d *Reporter) send(n message) error {
	if err := write(d.journal, n); err != nil {
		return fmt.Errorf("checker: report: %w", err)
	}
	d.reported.Add(1)
	return nil
}

// Reported returns the number of reports sent so far, for use with [Server.Settle].
func (d *Reporter) Reported() uint64 { return d.reported.Load() }

// Load reads an identity's register.
func (d *Reporter) Load(ctx context.Context, identity string) (int64, error) {
	a, err := d.roundTrip(ctx, message{Load: identity})
	return a.Value, err
}

// Save writes an identity's register. A [*StaleError] means that the write was rejected.
// After any other error, the outcome is unknown.
func (d *Reporter) Save(ctx context.Context, by Activation, value int64) error {
	a, err := d.roundTrip(ctx, message{Save: &save{by, value}})
	if err == nil && a.Stale != nil {
		return a.Stale
	}
	return err
}

func (d *Reporter) roundTrip(ctx context.Context, n message) (a response, err error) {
	if err := ctx.Err(); err != nil { // otherwise the response could arrive before the cancellation takes effect
		return a, fmt.Errorf("checker: storage: %w", err)
	}
	c, err := d.storageConn(ctx)
	if err != nil {
		return a, err
	}
	release := context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Unix(0, 0)) })
	if err = write(c, n); err == nil {
		err = c.responses.Decode(&a)
	}
	if !release() || err != nil {
		_ = c.Close()
		if err != nil {
			return a, fmt.Errorf("checker: storage: %w", err)
		}
		return a, nil
	}
	select {
	case d.idle <- c:
	default:
		_ = c.Close()
	}
	return a, nil
}

func (d *Reporter) storageConn(ctx context.Context) (*storageConn, error) {
	select {
	case c := <-d.idle:
		return c, nil
	default:
	}
	conn, err := d.dial(ctx)
	if err != nil {
		return nil, err
	}
	return &storageConn{conn, json.NewDecoder(bufio.NewReader(conn))}, nil
}

// Close closes all connections.
func (d *Reporter) Close() error {
	for {
		select {
		case c := <-d.idle:
			_ = c.Close()
			continue
		default:
		}
		return d.journal.Close()
	}
}
