package contract_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// A shape is a kind of handler. To add one, add a row to shapes. It is then combined with every
// arrival, filter and fault. The invariants read only what its runs record, and never its name.
type shape struct {
	handle        func(h handler) error
	everyRun      bool          // otherwise only the call's first run has the shape, and later runs just write
	awaits        time.Duration // the run is the continuation of a slow call that takes this long
	needsUnique   bool
	special       bool // only sampleSetups draws it
	neverSucceeds bool
}

var shapes = map[string]shape{
	"write": {handle: handler.write},
	"read":  {handle: func(handler) error { return nil }, everyRun: true},

	"flaky":  {handle: handler.writeAndFail},
	"broken": {handle: handler.writeAndFail, everyRun: true, neverSucceeds: true},
	"final": {everyRun: true, handle: func(h handler) error {
		h.note(func(r *run) { r.final = true })
		return state.Final(h.writeAndFail())
	}},
	"panic": {handle: func(h handler) error { panic(cmp.Or(h.write(), errors.New("a bug"))) }},

	"duplicate": {handle: func(h handler) error { return h.claim(takenKey) }, needsUnique: true},
	"race":      {handle: func(h handler) error { return h.claim(contestedKey) }, needsUnique: true},
	"find":      {handle: func(h handler) error { return cmp.Or(h.write(), h.query(h.ctx)) }, everyRun: true},

	"erase":     {handle: func(h handler) error { h.erase(); return h.post() }, everyRun: true},
	"renew":     {handle: func(h handler) error { h.erase(); return h.write() }, everyRun: true},
	"erasefail": {handle: func(h handler) error { h.erase(); return h.writeAndFail() }},

	"direct": {handle: func(h handler) error { return cmp.Or(h.write(), h.callPeer()) }, everyRun: true},
	"wait":   {handle: func(h handler) error { return cmp.Or(h.write(), sleep(h.ctx, 4*time.Second)) }},

	// These fail with an error of their own, whatever has happened to their context or their call.
	"waitflaky":   {handle: func(h handler) error { _ = sleep(h.ctx, 4*time.Second); return h.writeAndFail() }},
	"directflaky": {handle: func(h handler) error { h.callPeerInVain(); return h.writeAndFail() }},

	"await":          {handle: handler.write, awaits: 30 * time.Millisecond},
	"awaitlong":      {handle: handler.write, awaits: 2 * time.Second},
	"awaitflaky":     {handle: handler.writeAndFail, awaits: 30 * time.Millisecond},
	"awaitduplicate": {handle: func(h handler) error { return h.claim(takenKey) }, awaits: 30 * time.Millisecond, needsUnique: true},

	// These set the schedule of call a.
	"every10": setting("every10"),
	"every20": setting("every20"),
	"later":   setting("later"),
	"nightly": setting("nightly"),
	"cancel":  setting(canceled),

	// These keep a scheduled call unfinished beyond the next time of its schedule.
	"stubborn": {handle: handler.failAtFirst, everyRun: true, special: true},
	"slow":     {handle: handler.write, awaits: 24 * time.Second, special: true},

	"kill": {handle: handler.kill, awaits: time.Second, everyRun: true, special: true},
}

// A handler performs one run, and records what it does.
type handler struct {
	*trial
	ctx   grain.Context
	grain *subject
	run   *run
}

func (h handler) note(f func(r *run)) { h.record(func(moment) { f(h.run) }) }

// write puts the run's tag in every part of the stored data, and sends it to the grain's stream.
func (h handler) write() error {
	h.edit(&Edit{Tag: h.run.tag, Key: h.indexKey(h.run.tag)})
	h.note(func(r *run) {
		r.wrote = append(r.wrote, inState, inIndex, inInbox, inSchedules)
		if h.kind.isJournal() {
			r.wrote = append(r.wrote, inEvents)
		}
	})
	message, own := wrapperspb.String(h.run.tag), clientOf(h.ctx.Cluster(), h.id)
	if h.grain.watcher != nil {
		_ = h.grain.watcher.Send(message) // a fault may have ended the stream
	}
	return errors.Join(h.post(),
		grain.Post(h.ctx, own, ping, message, state.After(never)),
		grain.Schedule(h.ctx, own, ping, message, time.Now().Add(never), 0))
}

func (h handler) post() error {
	h.note(func(r *run) { r.wrote = append(r.wrote, inOutbox) })
	return grain.Post(h.ctx, clientOf(h.ctx.Cluster(), h.peer()), ping, wrapperspb.String(h.run.tag), state.After(never))
}

func (h handler) edit(e *Edit) { h.kind.edit(h.ctx, e) }

func (h handler) writeAndFail() error {
	h.note(func(r *run) { r.guilty = true })
	err := h.write()
	if h.lab.bug.savesFailures {
		err = cmp.Or(err, state.Save(h.ctx))
	}
	return cmp.Or(err, errors.New(ownError+h.run.tag))
}

// failAtFirst fails until 24 seconds after the time that its scheduled call is for.
func (h handler) failAtFirst() error {
	if time.Since(state.ScheduledFor(h.ctx)) < 24*time.Second {
		return h.writeAndFail()
	}
	return h.write()
}

// maxKills is more than a call may cause before it is parked.
const maxKills = 13

// kill crashes the member. It gives up after maxKills runs, so that its history ends.
func (h handler) kill() error {
	var earlier int
	h.note(func(r *run) { earlier, r.kills = len(h.runsWhere(func(r *run) bool { return r.kills })), true })
	if earlier < maxKills {
		h.lab.kills <- struct{}{}
		<-h.ctx.Done()
	}
	return h.write()
}

// claim adds a unique key that another identity has.
func (h handler) claim(key string) error {
	h.note(func(r *run) { r.duplicate = true })
	h.edit(&Edit{Key: key})
	return h.write()
}

func (h handler) erase() {
	h.note(func(r *run) { r.erases = true })
	state.Erase(h.ctx)
}

// callPeer makes the same direct call in every run, but with the run's tag as the principal.
func (h handler) callPeer() error {
	ctx := cluster.ContextWithPrincipal(h.ctx, h.run.tag)
	reply, err := grain.Call[*text](ctx, clientOf(h.ctx.Cluster(), h.peer()), visit, &text{})
	h.note(func(r *run) { r.peerReply = reply.GetValue() })
	return err
}

// callPeerInVain makes a direct call that gets no answer, and is safe to repeat.
func (h handler) callPeerInVain() {
	ctx, cancel := context.WithCancel(h.ctx)
	cancel()
	_, _ = grain.Call[*text](ctx, clientOf(h.ctx.Cluster(), h.peer()), ping, &text{})
}

// The texts by which a caller recognizes the application's answers.
const (
	ownError    = "application error "
	refusal     = "refused by a filter"
	replacement = "reply of a filter"
)

// A filter is an incoming filter for one call. The argument first is set the first time that it runs.
type filter func(next func() (any, error), first bool) (any, error)

var filters = map[string]filter{
	"pass": func(next func() (any, error), _ bool) (any, error) { return next() },
	"retry": func(next func() (any, error), _ bool) (any, error) {
		if reply, err := recovering(next); err == nil {
			return reply, nil
		}
		return next()
	},
	"replace": func(next func() (any, error), _ bool) (any, error) {
		if reply, err := recovering(next); err == nil {
			return reply, nil
		}
		return wrapperspb.String(replacement), nil
	},
	"twice": func(next func() (any, error), _ bool) (any, error) {
		_, _ = next()
		return next()
	},
	"veto": func(next func() (any, error), first bool) (any, error) {
		if reply, err := next(); err != nil || !first {
			return reply, err
		}
		return nil, errors.New(ownError + "of a filter")
	},
	"limit": func(next func() (any, error), first bool) (any, error) {
		if !first {
			return nil, errors.New(refusal)
		}
		return next()
	},
}

func recovering(next func() (any, error)) (reply any, err error) {
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("recovered from %v", v)
		}
	}()
	return next()
}

// applyFilters is the members' incoming filter. It runs the filter of each call, and records its verdict.
func (l *lab) applyFilters(next cluster.CallFunc) cluster.CallFunc {
	return func(ctx context.Context, c *cluster.Call) (any, error) {
		if c.Method != do.Name {
			return next(ctx, c)
		}
		t, i := l.trials[c.ID.Identity], callNumber(c.Message.(*text).GetValue())
		var first bool
		t.record(func(moment) { first, t.filtered[i] = !t.filtered[i], true })
		var runs []*run
		ctx = context.WithValue(ctx, runsKey{}, &runs)
		reply, err := filters[cmp.Or(t.calls[i].filter, "pass")](func() (any, error) { return next(ctx, c) }, first)
		t.record(func(moment) {
			for _, r := range runs {
				r.succeeded = r.succeeded && err == nil
			}
			if message, _ := reply.(*text); message.GetValue() == replacement && len(runs) > 0 {
				runs[0].final = true
			}
		})
		return reply, err
	}
}

// runsKey is the context key of the runs that one pass through a filter has started.
type runsKey struct{}
