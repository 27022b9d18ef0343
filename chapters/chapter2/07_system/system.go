package small

import (
	"context"
	"errors"
	"fmt"
	"sync"

	mailbox "github.com/protocluster/workshop/chapters/chapter1/03_mailbox"
	ask "github.com/protocluster/workshop/chapters/chapter1/04_ask"
	spawn "github.com/protocluster/workshop/chapters/chapter2/01_spawn"
	supervision "github.com/protocluster/workshop/chapters/chapter2/03_supervision"
	watch "github.com/protocluster/workshop/chapters/chapter2/04_watch"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// System is a collection of actors. It is safe for concurrent use.
type System struct {
	tree     *spawn.Tree
	board    *watch.Board
	guardian *supervision.Supervisor // supervises root actors
	events   EventStream
	cells    sync.Map // maps IDs to *cell

	ctx  context.Context //nolint:containedctx // the parent of every handler's context
	stop context.CancelFunc

	mu     sync.Mutex   // held while calling board, and while an actor is being removed
	queued []terminated // guarded by mu; notifications to deliver once mu is released
}

// terminated is a pending notification that a watched actor has stopped.
type terminated struct{ watcher, who string }

// NewSystem returns an empty system. Call [System.Shutdown] when you are done with it.
func NewSystem() *System {
	s := &System{tree: spawn.New(), guardian: supervision.New(Strategy{})}
	s.ctx, s.stop = context.WithCancel(context.Background())
	s.board = watch.New(func(watcher, who string) { s.queued = append(s.queued, terminated{watcher, who}) })
	return s
}

// Events returns the stream on which dead letters are published.
func (s *System) Events() *EventStream { return &s.events }

// Spawn starts a root actor with a generated name. It returns nil if the system has been
// shut down.
func (s *System) Spawn(p *Props) *PID {
	pid, _ := s.SpawnNamed(p, "")
	return pid
}

// SpawnNamed starts a root actor with the given name. If name is empty, one is generated.
func (s *System) SpawnNamed(p *Props, name string) (*PID, error) { return s.spawn(nil, p, name) }

func (s *System) spawn(parent *cell, p *Props, name string) (*PID, error) {
	if s.ctx.Err() != nil {
		return nil, ErrStopped
	}
	c, parentID := newCell(s, parent, p), ""
	if parent != nil {
		parentID = parent.pid.ID
	}
	var err error
	if name == "" {
		_, err = s.tree.Spawn(parentID, c)
	} else {
		_, err = s.tree.SpawnNamed(parentID, name, c)
	}
	if err != nil {
		c.cancel() // the cell never started, so release its resources here
		c.mailbox.Close()
		return nil, fmt.Errorf("small: %w", err)
	}
	return c.pid, nil
}

// Send sends message to an actor without blocking. An undeliverable message is published
// as a *DeadLetter event.
func (s *System) Send(to *PID, message any) { s.send(to, envelope{message: message}) }

func (s *System) send(to *PID, l envelope) {
	if err := s.deliver(to, l); err != nil {
		s.reject(to, l, err)
	}
}

func (s *System) deliver(to *PID, l envelope) error {
	c := s.cell(to)
	if c == nil {
		return ErrNoActor
	}
	return c.post(l)
}

// reject reports that a message was not handled, either to the waiting caller or as a
// dead letter.
func (s *System) reject(to *PID, l envelope, reason error) {
	if l.request != nil {
		l.request.Reply(rejected{reason})
		return
	}
	s.events.Publish(&DeadLetter{To: to, Message: l.message, Sender: l.sender, Reason: reason})
}

// rejected is the reply to a request that was not handled or that caused a panic.
type rejected struct{ reason error }

// cell returns the actor at pid, or nil if there is none.
func (s *System) cell(pid *PID) *cell {
	if pid == nil {
		return nil
	}
	found, _ := s.cells.Load(pid.ID)
	c, _ := found.(*cell)
	return c
}

// Ask sends message to an actor and waits for the reply until ctx is done. If the actor
// replies with an error, Ask returns it as its error result.
func (s *System) Ask(ctx context.Context, to *PID, message any) (any, error) {
	post := func(request any) error {
		r, _ := request.(*ask.Request)
		return s.deliver(to, envelope{message: message, request: r})
	}
	reply, err := ask.Ask(ctx, post, message)
	if err != nil {
		return nil, fmt.Errorf("small: ask %v: %w", to, err)
	}
	switch r := reply.(type) {
	case rejected:
		return nil, r.reason
	case error:
		return nil, &ReplyError{Err: r}
	}
	return reply, nil
}

// Ask is like [System.Ask], but the reply must be of type R.
func Ask[R any](ctx context.Context, s *System, to *PID, message any) (R, error) {
	reply, err := s.Ask(ctx, to, message)
	r, ok := reply.(R)
	if err == nil && !ok {
		err = fmt.Errorf("small: %v replied with %T, want %T", to, reply, r)
	}
	return r, err
}

// Stop stops an actor after its current message. Messages still in its mailbox become
// dead letters.
func (s *System) Stop(pid *PID) {
	if c := s.cell(pid); c != nil {
		c.Stop()
	}
}

// Poison stops an actor after the messages that are already in its mailbox.
func (s *System) Poison(pid *PID) { s.Send(pid, &PoisonPill{}) }

// StopAndWait is like [System.Stop], but waits until the actor has stopped or ctx is
// done.
func (s *System) StopAndWait(ctx context.Context, pid *PID) error {
	c := s.cell(pid)
	if c == nil {
		return nil
	}
	c.Stop()
	return c.wait(ctx)
}

// PoisonAndWait is like [System.Poison], but waits until the actor has stopped or ctx is
// done.
func (s *System) PoisonAndWait(ctx context.Context, pid *PID) error {
	c := s.cell(pid)
	if c == nil {
		return nil
	}
	s.Poison(pid)
	return c.wait(ctx)
}

// Shutdown stops every actor and waits until they have all stopped or ctx is done.
func (s *System) Shutdown(ctx context.Context) error {
	s.stop()
	s.tree.StopChildren("")
	for _, found := range s.cells.Range {
		if c, ok := found.(*cell); ok {
			if err := c.wait(ctx); err != nil {
				return fmt.Errorf("small: waiting for %v to stop: %w", c.pid, err)
			}
		}
	}
	return nil
}

// withBoard calls f with the board locked, then delivers any notifications that the board
// produced.
func (s *System) withBoard(f func()) {
	s.mu.Lock()
	f()
	pending := s.queued
	s.queued = nil
	s.mu.Unlock()
	for _, t := range pending {
		if c := s.cell(pidOf(t.watcher)); c != nil {
			_ = c.post(t) // fails if the watcher has stopped
		}
	}
}

// mailboxError translates a mailbox error into the corresponding error of package actor.
func mailboxError(err error) error {
	switch {
	case errors.Is(err, mailbox.ErrFull):
		return actor.ErrMailboxFull
	case errors.Is(err, mailbox.ErrClosed):
		return actor.ErrStopped
	}
	return err
}
