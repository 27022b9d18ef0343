package wiring_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	wiring "github.com/protocluster/workshop/chapters/chapter4/20_wiring"
	"github.com/protocluster/workshop/chapters/chapter4/parts"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// A process is one life of a member, and its [parts.Env].
type process struct {
	w      *world
	name   string
	ctx    context.Context // done once it has crashed
	cancel context.CancelFunc
	member *parts.Member

	// Guarded by w.mu.
	cutUntil time.Time // until when it can't reach the registry
	renewed  time.Time // when it sent the last heartbeat that was answered
	view     parts.View
	viewedAt time.Time
}

func (p *process) Self() string { return p.name }
func (p *process) isUp() bool   { return p.ctx.Err() == nil }

// describe returns the name of p, and whether it is cut off, which a shortened report may not show. The caller holds w.mu.
func (p *process) describe() string {
	if time.Now().Before(p.cutUntil) {
		return fmt.Sprintf("%s, which is cut off from the registry, and last reached it %.1fs ago", p.name, time.Since(p.renewed).Seconds())
	}
	return p.name
}

func (w *world) start(name string) {
	p := &process{w: w, name: name}
	p.ctx, p.cancel = context.WithCancel(w.ctx)
	w.note(name, "comes up")

	config := parts.Config{Viewed: p.see, Trace: func(_ parts.Identity, function, _ string) {
		if function == "lookup.Locate" {
			w.tick()
		}
	}}
	member, err := config.Start(p.ctx, p, map[string]parts.Kind{"user": p.startCounter})
	w.story.Need(err, story.Failure{Happened: name + " could not start.", Read: "what-to-write"})
	p.member = member
	w.locked(func() { w.processes[name] = p })
}

func (w *world) kill(name string) {
	w.note(name, "killed")
	w.processes[name].cancel()
}

// cut keeps a member from the registry for d. The other members still reach it.
func (w *world) cut(name string, d time.Duration) {
	w.note(name, "cut off from the registry")
	w.locked(func() { w.processes[name].cutUntil = time.Now().Add(d) })
}

func (p *process) Heartbeat(kinds []string) (parts.View, error) {
	w, sent := p.w, time.Now()
	story.Sleep(p.ctx, latency)
	w.mu.Lock()
	defer w.mu.Unlock()
	if !p.isUp() || time.Now().Before(p.cutUntil) {
		return parts.View{}, errLost
	}

	if w.listed[p.name] == nil {
		w.listed[p.name] = kinds
		w.epoch++
	}
	p.renewed = sent
	return parts.View{Epoch: w.epoch, Members: maps.Clone(w.listed)}, nil
}

func (p *process) see(view parts.View) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	if view.Epoch != p.view.Epoch {
		p.w.note(p.name, "sees %v", slices.Sorted(maps.Keys(view.Members)))
		p.view = view
		p.viewedAt = time.Now()
	}
}

func (p *process) Send(ctx context.Context, to string, r parts.Request) (parts.Reply, error) {
	w := p.w
	if isLookup := r.PID == ""; isLookup {
		return p.exchange(ctx, to, r, latency)
	}

	var c *call
	w.locked(func() {
		c = w.callWith(r.Message)
		if c == nil {
			return
		}
		if c.mayHaveArrived() {
			w.note(p.name, "sends %s again", c.message)
		}
		w.checkAttempt(c)
		c.take(sending, nil)
	})
	if c == nil {
		return parts.Reply{}, errLost
	}

	// Each message has a delay of its own, so that those that waited for the same start arrive in a fixed order.
	reply, err := p.exchange(ctx, to, r, latency+time.Duration(c.number))

	w.mu.Lock()
	defer w.mu.Unlock()
	c.takeResult(wiring.Reply{Refusal: reply.Refusal, Message: reply.Message}, err, !errors.Is(err, parts.ErrNotDelivered))
	if w.noted[c] != c.last {
		w.noted[c] = c.last
		p.noteResult(c, to)
	}
	return reply, err
}

func (p *process) noteResult(c *call, to string) {
	switch c.last {
	case undelivered:
		p.w.note(p.name, "%s is not delivered to %s", c.message, to)
	case refused:
		p.w.note(to, "refuses %s", c.message)
	case inDoubt:
		p.w.note(p.name, "Send of %s: %v", c.message, c.cause)
	default:
	}
}

// exchange carries a request to its member, and the reply back.
func (p *process) exchange(ctx context.Context, to string, r parts.Request, delay time.Duration) (parts.Reply, error) {
	w := p.w
	if !story.Sleep(ctx, delay) {
		return parts.Reply{}, ctx.Err()
	}
	var q *process
	w.locked(func() { q = w.processes[to] })
	isMessage := r.PID != ""
	switch {
	case q == nil || !q.isUp():
		return parts.Reply{}, parts.ErrNotDelivered
	case isMessage && w.loses(aMessage), !isMessage && w.loses(aLookup):
		return parts.Reply{}, errLost
	}

	replies := make(chan parts.Reply, 1)
	go func() {
		reply := q.member.Serve(q.ctx, r)
		if story.Sleep(q.ctx, delay) {
			replies <- reply
		}
	}()

	select {
	case reply := <-replies:
		if isMessage && w.loses(aReply) {
			return parts.Reply{}, errLost
		}
		return reply, nil
	case <-q.ctx.Done():
	case <-ctx.Done():
	}
	if ctx.Err() != nil {
		return parts.Reply{}, ctx.Err()
	}
	return parts.Reply{}, errLost
}
