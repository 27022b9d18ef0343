package room

import (
	"context"
	"errors"
	"fmt"
	"html/template"
	"net"
	"net/http"
	"net/netip"
	"os"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

// Room is an open room. It is an [http.Handler] for both learners and the instructor's
// page.
type Room struct {
	course    *course.Course
	exercises []*course.Exercise
	mistakes  mistakes
	file      string // state file; "" means state is not saved
	clock     func() time.Time
	word      string
	pages     *template.Template
	routes    http.Handler
	callers   callers

	mu       sync.Mutex
	learners learners      // guarded by mu
	agenda   agenda.Agenda // guarded by mu
	changed  bool          // since the last save; guarded by mu
	address  string        // the address that learners type; guarded by mu
}

// Open returns the working copy's room. It restores the previous room if that was open
// within the last [Day], and otherwise creates a new one.
func Open(c *course.Course) (*Room, error) {
	r, err := newRoom(c, time.Now)
	if err != nil {
		return nil, err
	}
	r.file = fileOf(c.Root)
	if err := r.load(); err != nil {
		return nil, err
	}
	r.refreshAgenda()
	return r, nil
}

func newRoom(c *course.Course, clock func() time.Time) (*Room, error) {
	r := &Room{course: c, exercises: c.Exercises(), clock: clock, word: newJoinCode(), learners: learners{}, changed: true}
	var err error
	if r.mistakes, err = loadMistakes(r.exercises); err != nil {
		return nil, err
	}
	r.pages, r.routes = templates(), r.router()
	return r, nil
}

// SetAgenda sets the agenda that learners receive when they join.
func (r *Room) SetAgenda(a agenda.Agenda) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.agenda, r.changed = a, true
}

// refreshAgenda follows an edit of the agenda's table.
func (r *Room) refreshAgenda() {
	r.mu.Lock()
	current := r.agenda
	r.mu.Unlock()
	if latest, err := current.Refresh(r.course); err == nil && latest.Table != current.Table { // the deck reports an invalid table
		r.SetAgenda(latest)
	}
}

// now returns the time without a monotonic reading, because the monotonic clock stops
// while a laptop sleeps.
func (r *Room) now() time.Time { return r.clock().Round(0) }

// Line returns the command that learners run to join.
func (r *Room) Line() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return "go tool workshop join " + r.word + " " + r.address
}

// Page returns the URL of the instructor's page for a browser on this machine.
func (r *Room) Page(l net.Listener) string {
	host, port, _ := net.SplitHostPort(l.Addr().String())
	if ip, err := netip.ParseAddr(host); err == nil && ip.IsUnspecified() {
		host = "127.0.0.1"
	}
	return "http://" + net.JoinHostPort(host, port)
}

const (
	serverTimeout = 5 * time.Second // timeout for a request and for shutdown
	saveEvery     = 2 * time.Second
)

// Listen returns a listener on address (host:port) to pass to [Room.Serve]. If the host
// is empty, it listens on all interfaces.
func (r *Room) Listen(ctx context.Context, address string) (net.Listener, error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		_, port, _ := net.SplitHostPort(address)
		return nil, fmt.Errorf("cannot open the room at %s: %w; if a room is already open there, its page is "+
			"http://127.0.0.1:%s; otherwise choose another port with \"go tool workshop room -http :7778\"", address, err, port)
	}
	r.updateAddress(l)
	return l, nil
}

// updateAddress updates the address that learners type.
func (r *Room) updateAddress(l net.Listener) {
	address := reachable(l.Addr().String())
	r.mu.Lock()
	defer r.mu.Unlock()
	r.address = address
}

// Serve serves the room on l until ctx is done, then closes l and saves the room's state.
// Its server goroutine exits before it returns. It retries failed periodic saves silently
// and reports only an error from the final save.
func (r *Room) Serve(ctx context.Context, l net.Listener) error {
	server := &http.Server{Handler: r, ReadHeaderTimeout: serverTimeout, ReadTimeout: serverTimeout, WriteTimeout: serverTimeout,
		IdleTimeout: time.Minute, MaxHeaderBytes: 8 << 10}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(limit(l)) }()
	tick := time.NewTicker(saveEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			r.refreshAgenda()
			r.updateAddress(l) // a laptop may switch networks
			_ = r.save()       // retried on the next tick
			continue
		case err := <-failed:
			return errors.Join(err, r.close())
		case <-ctx.Done():
		}
		closing, stop := context.WithTimeout(context.WithoutCancel(ctx), serverTimeout)
		defer stop()
		if server.Shutdown(closing) != nil {
			_ = server.Close() // a client is not reading its response
		}
		if err := <-failed; !errors.Is(err, http.ErrServerClosed) {
			return errors.Join(err, r.close())
		}
		return r.close()
	}
}

// Forget deletes the working copy's saved room.
func Forget(root string) error {
	err := os.Remove(fileOf(root))
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}
