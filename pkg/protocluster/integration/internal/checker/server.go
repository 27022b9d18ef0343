package checker

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"sync"
)

// A Server receives reports from each process's [Reporter]. It is safe for concurrent
// use.
type Server struct {
	*Recorder
	*Storage

	listener net.Listener
	journal  io.Writer
	running  sync.WaitGroup

	mu       sync.Mutex
	conns    map[net.Conn]struct{} // guarded by mu; nil after Close
	received map[string]uint64     // number of reports from each process
	changed  chan struct{}         // closed when received changes
	history  []Operation
	errs     []error // malformed lines and journal errors
}

// Start starts a server on a free loopback port. workers is passed to [NewRecorder].
// Every report is also written to journal, one per line.
func Start(ctx context.Context, workers int, journal io.Writer) (*Server, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("checker: %w", err)
	}
	r := &Server{
		Recorder: NewRecorder(workers), Storage: NewStorage(), listener: listener, journal: journal,
		conns: make(map[net.Conn]struct{}), received: make(map[string]uint64), changed: make(chan struct{}),
	}
	r.running.Go(r.accept)
	return r, nil
}

// Address returns the address to pass to [Dial].
func (r *Server) Address() string { return r.listener.Addr().String() }

func (r *Server) accept() {
	for {
		conn, err := r.listener.Accept()
		if err != nil {
			return // the listener was closed
		}
		r.running.Go(func() {
			if r.admit(conn) {
				r.serve(conn)
			}
			_ = conn.Close()
			r.mu.Lock()
			defer r.mu.Unlock()
			delete(r.conns, conn)
		})
	}
}

// admit registers conn so that Close will close it. It returns false if the server is
// already closed.
func (r *Server) admit(conn net.Conn) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.conns == nil {
		return false
	}
	r.conns[conn] = struct{}{}
	return true
}

// serve reads messages from conn until EOF, so it sees the last report of a killed
// process.
func (r *Server) serve(conn net.Conn) {
	lines := bufio.NewReader(conn)
	process := ""
	for {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return // a partial line does not count as a report
		}
		var n message
		if err := json.Unmarshal(line, &n); err != nil {
			r.mu.Lock()
			r.errs = append(r.errs, fmt.Errorf("checker: %s sent %q: %w", process, line, err))
			r.mu.Unlock()
			continue
		}
		switch {
		case n.Process != "":
			process = n.Process
		case n.Load != "":
			err = write(conn, response{Value: r.Load(n.Load)})
		case n.Save != nil:
			a := response{}
			a.Stale, _ = r.Save(n.Save.By, n.Save.Value).(*StaleError) //nolint:errorlint // Save returns no other error
			err = write(conn, a)
		default:
			r.receive(process, n, line)
		}
		if err != nil {
			return
		}
	}
}

// receive records a report.
func (r *Server) receive(process string, n message, line []byte) {
	switch {
	case n.Enter != nil:
		r.Enter(*n.Enter)
	case n.Exit != nil:
		r.Exit(*n.Exit)
	case n.Operation != nil && n.Operation.Outcome == Answered:
		r.Accept(n.Operation.Reply)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if n.Operation != nil {
		r.history = append(r.history, *n.Operation)
	}
	_, err := r.journal.Write(line)
	if err != nil {
		r.errs = append(r.errs, fmt.Errorf("checker: journal: %w", err))
	}
	r.received[process]++
	close(r.changed)
	r.changed = make(chan struct{})
}

// Settle waits until the server has received the given number of reports from process.
func (r *Server) Settle(ctx context.Context, process string, reported uint64) error {
	for {
		r.mu.Lock()
		received, changed := r.received[process], r.changed
		r.mu.Unlock()
		if received >= reported {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("checker: received %d of %d reports from %s: %w", received, reported, process, context.Cause(ctx))
		}
	}
}

// History returns the operations reported since the previous call, in the order they were
// received.
func (r *Server) History() []Operation {
	r.mu.Lock()
	defer r.mu.Unlock()
	h := r.history
	r.history = nil
	return h
}

// Close closes the listener and all connections. It returns an error if any report was
// malformed or could not be written to the journal.
func (r *Server) Close() error {
	_ = r.listener.Close()
	r.mu.Lock()
	for conn := range r.conns {
		_ = conn.Close()
	}
	r.conns = nil
	r.mu.Unlock()
	r.running.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.errs) > 0 {
		return fmt.Errorf("%d errors; first: %w", len(r.errs), r.errs[0])
	}
	return nil
}
