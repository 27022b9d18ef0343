package actor

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file detects deadlocks. While a handler waits for a reply, its actor handles no
// other messages. If the actor that should reply is in turn waiting for the first one,
// both block until they time out, and so do their callers. Each request therefore records
// the chain of handlers that are waiting for it, and a handler searches that chain for
// the actor it is about to wait for.

const (
	maxCallers      = 16      // maximum length of a chain
	maxCallersBytes = 2 << 10 // maximum size of the chains sent to another node
)

// A CycleError reports a deadlock: a handler would have waited for its own actor,
// directly or through other actors. It matches [ErrNotDelivered], or [ErrUnknownOutcome]
// if the request was sent to another node before the handler began to wait.
//
// Cycles are detected when handlers pass their own [Context] to [System.Ask] or to
// functions built on it. Within one node, they are also detected for
// [Context.RequestFuture]. A deadlock between two actors that call each other at the same
// time, on behalf of different callers, is not detected.
type CycleError struct {
	Actors []string // each waits for the next; the last is the same as the first
	sent   bool
}

func (e *CycleError) Error() string {
	return fmt.Sprintf("actor: deadlock: request cycle %s; to break the cycle, use Send, "+
		"or wait without blocking, with grain.Await or actor.Reenter", strings.Join(e.Actors, " → "))
}

// Is reports whether target describes the outcome of the request.
func (e *CycleError) Is(target error) bool {
	return target == ErrNotDelivered && !e.sent || target == ErrUnknownOutcome && e.sent
}

// requester is a handler that has made a request. For a proxySender, only sender is set.
type requester struct {
	cell            *cell
	to              *PID // the target of the request
	sender          *PID // sender and meta belong to the message being handled
	meta            *Meta
	lifecycleNumber uint64 // the message's number if it is *Started or *Stopping, otherwise 0
	blocked         func() // if non-nil, called when the handler blocks; guarded by the future's mu
}

type requesterKey struct{}

func (c Context) requester(to *PID) *requester {
	a := &requester{cell: c.cell, to: to, sender: c.sender, meta: c.meta}
	switch c.message.(type) {
	case *Started, *Stopping:
		a.lifecycleNumber = c.number
	}
	return a
}

// awaited tracks the callers that are waiting for an actor to start or stop.
type awaited struct {
	lifecycleNumber uint64 // the number of the *Started or *Stopping message

	mu    sync.Mutex
	by    []Envelope // the waiting requests
	asked []*Future  // futures that the lifecycle handler has waited for
}

// latestAwaited holds the record for an actor's latest lifecycle message. It is safe for
// concurrent use, and the zero value is empty.
type latestAwaited struct{ record atomic.Pointer[awaited] }

// get returns the record for the lifecycle message with the given number.
func (l *latestAwaited) get(hook uint64) *awaited {
	for {
		w := l.record.Load()
		switch {
		case w != nil && w.lifecycleNumber == hook:
			return w
		case w != nil && w.lifecycleNumber > hook:
			return &awaited{lifecycleNumber: hook} // already handled, so the record is discarded
		}
		if l.record.CompareAndSwap(w, &awaited{lifecycleNumber: hook}) {
			return l.record.Load()
		}
	}
}

// OnBehalf records that the callers waiting for a reply to e are also waiting for c's
// handler, and returns c. If the handler sends a request to one of them, it gets a
// [CycleError].
//
// OnBehalf is intended for [Started] and [Stopping], which callers wait for without
// having sent them. It may be called from any goroutine while that message is being
// handled.
func (statics) OnBehalf(c Context, e Envelope) Context {
	if f := FutureOf(e.Sender); (f == nil || f.requester.Load() == nil) && (e.Meta == nil || e.Meta.Header[grains.Callers] == "") {
		return c // no handler is waiting for e
	}
	w := c.cell.awaits.get(c.number)
	w.mu.Lock()
	w.by = append(slices.DeleteFunc(w.by, Envelope.over), e)
	w.asked = slices.DeleteFunc(w.asked, (*Future).Completed)
	asked := slices.Clone(w.asked)
	w.mu.Unlock()
	for _, f := range asked {
		f.checkCycle()
	}
	return c
}

// over reports whether the caller has stopped waiting for a reply to e.
func (e Envelope) over() bool {
	if f := FutureOf(e.Sender); f != nil {
		return f.Completed()
	}
	return e.Meta != nil && !e.Meta.Deadline.IsZero() && time.Until(e.Meta.Deadline) <= 0
}

// waiters returns the waiting requests. If f is not nil, it is checked for a cycle again
// whenever a request is added.
func (w *awaited) waiters(f *Future) []Envelope {
	w.mu.Lock()
	defer w.mu.Unlock()
	if f != nil && !slices.Contains(w.asked, f) {
		w.asked = append(slices.DeleteFunc(w.asked, (*Future).Completed), f)
	}
	return slices.DeleteFunc(slices.Clone(w.by), Envelope.over)
}

// blocks reports whether a handler is blocked on f.
func (f *Future) blocks() bool { return f.state.Load()&blocking != 0 }

// block records that a is now blocked on f, and fails f if that completes a cycle.
func (f *Future) block(a *requester) {
	f.mu.Lock()
	f.state.Or(blocking)
	blocked := a.blocked
	a.blocked = nil
	f.mu.Unlock()
	if blocked != nil {
		blocked()
	}
	f.checkCycle()
}

// checkCycle fails f if the target of its request is waiting for the requester. If a handler in
// the chain has not blocked yet, the check is repeated when it does.
func (f *Future) checkCycle() {
	a := f.requester.Load()
	if a == nil || a.to == nil {
		return
	}
	to := f.system.known(a.to)
	if cyclePath := f.cyclePath(to, f, maxCallers); cyclePath != nil {
		f.drop(to, cyclePath)
	}
}

// blocksOr is like blocks, but if no handler is blocked on f yet, it arranges for then to
// be called when one is.
func (f *Future) blocksOr(then func()) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	a := f.requester.Load()
	if a == nil || f.blocks() {
		return a != nil
	}
	earlier := a.blocked
	a.blocked = func() {
		if earlier != nil {
			earlier()
		}
		then()
	}
	return false
}

// drop fails f with a CycleError. A local request is then skipped; one that was sent to
// another node may still run.
func (f *Future) drop(to *PID, cyclePath []*PID) {
	e := &CycleError{sent: f.state.Load()&sent != 0 && cellOf(to) == nil}
	for _, pid := range slices.Backward(cyclePath) {
		e.Actors = append(e.Actors, displayName(pid))
	}
	e.Actors = append(e.Actors, displayName(to))
	f.end(nil, func() error {
		f.state.Or(late | expired)
		return e
	})
}

// cyclePath follows the chain of handlers blocked on f, up to the given length. If it reaches
// to, it returns the chain with to as the last element; otherwise it returns nil. The
// result depends on which handlers have blocked so far, so asked is checked again when
// more of them do.
func (f *Future) cyclePath(to *PID, asked *Future, limit int) []*PID {
	a := f.requester.Load()
	if limit == 0 || a == nil || !f.blocksOr(asked.checkCycle) {
		return nil
	}
	self := &a.cell.pid
	if same(self, to) {
		return []*PID{self}
	}
	cyclePath := a.cyclePath(to, asked, limit-1)
	if cyclePath == nil {
		return nil
	}
	return append([]*PID{self}, cyclePath...)
}

// cyclePath is like Future.cyclePath for the callers that are waiting for a.
func (a *requester) cyclePath(to *PID, asked *Future, limit int) []*PID {
	if a.lifecycleNumber == 0 {
		return a.cell.system.cyclePath(Envelope{Sender: a.sender, Meta: a.meta}, to, asked, limit)
	}
	for _, e := range a.cell.awaits.get(a.lifecycleNumber).waiters(asked) {
		if cyclePath := a.cell.system.cyclePath(e, to, asked, limit); cyclePath != nil {
			return cyclePath
		}
	}
	return nil
}

// cyclePath is like Future.cyclePath for the callers that are waiting for a reply to e.
func (s *System) cyclePath(e Envelope, to *PID, asked *Future, limit int) []*PID {
	if f := FutureOf(e.Sender.originalSender()); f != nil && f.requester.Load() != nil {
		return f.cyclePath(to, asked, limit)
	}
	for _, chain := range e.Meta.callers() {
		var cyclePath []*PID
		for line := range strings.SplitSeq(chain, "\n") {
			address, id, ok := strings.Cut(line, "/")
			if !ok {
				break
			}
			cyclePath = append(cyclePath, s.known(NewPID(address, id)))
			if same(cyclePath[len(cyclePath)-1], to) {
				return cyclePath
			}
		}
	}
	return nil
}

// callers returns the chains of waiting handlers in the message's header, or nil if the
// message has been answered.
func (m *Meta) callers() []string {
	if m == nil || m.Header[grains.Callers] == "" || atomic.LoadUint32(&m.answered) != 0 {
		return nil
	}
	return strings.Split(m.Header[grains.Callers], "\n\n")
}

// releaseCallers records that the reply to the message has been sent, so the handlers in its header no longer wait.
func (m *Meta) releaseCallers() {
	if m != nil && m.Header != nil {
		atomic.StoreUint32(&m.answered, 1)
	}
}

// withCallers returns e with a header that lists the handlers waiting for its reply, for
// delivery to another node.
func (s *System) withCallers(e Envelope) Envelope {
	f := FutureOf(e.Sender.originalSender())
	if f == nil || f.requester.Load() == nil {
		return e
	}
	callers := f.callers()
	if callers == "" {
		return e
	}
	meta := &Meta{Header: map[string]string{grains.Callers: callers}}
	if e.Meta != nil {
		meta.Deadline, meta.Method = e.Meta.Deadline, e.Meta.Method
		maps.Copy(meta.Header, e.Meta.Header)
	}
	e.Meta = meta
	return e
}

// callers encodes the chains of handlers waiting for f as a header value. Each handler is
// on its own line, followed by the handler that waits for it. Blank lines separate
// chains.
func (f *Future) callers() string {
	text := strings.Join(f.chains(maxCallers), "\n\n")
	if len(text) > maxCallersBytes {
		text = strings.TrimRight(text[:max(0, strings.LastIndexByte(text[:maxCallersBytes], '\n'))], "\n")
	}
	return text
}

func (f *Future) chains(limit int) []string {
	a := f.requester.Load()
	if limit == 0 || a == nil || !f.blocks() {
		return nil
	}
	s, self := a.cell.system, &a.cell.pid
	address := self.Address
	if s.attachment.Load().local(address) {
		address = s.Address()
	}
	line := strings.ToValidUTF8(address+"/"+self.ID, "\uFFFD")
	chains := a.chains(limit - 1)
	if len(chains) == 0 {
		return []string{line}
	}
	for i := range chains {
		chains[i] = line + "\n" + chains[i]
	}
	return chains
}

// chains returns the chains of handlers that are waiting for a.
func (a *requester) chains(limit int) (chains []string) {
	waits := []Envelope{{Sender: a.sender, Meta: a.meta}}
	if a.lifecycleNumber != 0 {
		waits = a.cell.awaits.get(a.lifecycleNumber).waiters(nil)
	}
	for _, e := range waits {
		if f := FutureOf(e.Sender.originalSender()); f != nil && f.requester.Load() != nil {
			chains = append(chains, f.chains(limit)...)
			continue
		}
		for _, chain := range e.Meta.callers() {
			if lines := strings.SplitN(chain, "\n", limit+1); limit > 0 {
				chains = append(chains, strings.Join(lines[:min(limit, len(lines))], "\n"))
			}
		}
	}
	return chains
}

// waiting returns the value for the grains.Waiting key: the handlers that are blocked
// whenever c's handler is.
func (c Context) waiting() string {
	if !c.cell.InTurn() {
		return ""
	}
	f := &Future{system: c.cell.system}
	f.requester.Store(c.requester(nil))
	f.state.Store(blocking)
	return f.callers()
}

// known returns the canonical PID of a local actor, and otherwise pid. An actor that has
// yet to be activated is identified by the name it will have.
func (s *System) known(pid *PID) *PID {
	if c := s.local(pid); c != nil {
		return &c.pid
	}
	if id, direct := strings.CutPrefix(pid.ID, grains.Direct); direct {
		return s.known(NewPID(pid.Address, id))
	}
	return pid
}

// same reports whether two results of System.known identify the same actor.
func same(p, q *PID) bool {
	if cellOf(p) != nil || cellOf(q) != nil {
		return cellOf(p) == cellOf(q)
	}
	return p.Equal(q)
}

// displayName returns an actor's name for error messages. A virtual actor is named by its
// identity.
func displayName(pid *PID) string {
	const limit = 100
	s := pid.String()
	if kind, name, ok := grains.Parse(pid.ID); ok {
		s = kind + "/" + name
	}
	if len(s) > limit {
		s = strings.ToValidUTF8(s[:limit], "") + "…"
	}
	return s
}
