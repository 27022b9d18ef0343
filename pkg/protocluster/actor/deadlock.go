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
//
// The search begins in checkCycle, and walks backward through three functions, one for each link of the chain:
//
//	searchFuture:  from a future to the handler that is blocked on it
//	searchHandler: from a handler to the requests that wait for it to return
//	searchRequest: from a request to its future, or to the chain in its header if it came from another node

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
	onBlocked       func() // if non-nil, called when the handler blocks; guarded by the future's mu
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

// lifecycleWaiters tracks the callers that are waiting for an actor to start or stop.
type lifecycleWaiters struct {
	lifecycleNumber uint64 // the number of the *Started or *Stopping message

	mu       sync.Mutex
	requests []Envelope // their callers wait for the lifecycle handler to return
	recheck  []*Future  // their search has passed through here, and is repeated when a request is added
}

// latestWaiters holds the record for an actor's latest lifecycle message. It is safe for
// concurrent use, and the zero value is empty.
type latestWaiters struct {
	record atomic.Pointer[lifecycleWaiters]
}

// get returns the record for the lifecycle message with the given number.
func (l *latestWaiters) get(number uint64) *lifecycleWaiters {
	for {
		w := l.record.Load()
		switch {
		case w != nil && w.lifecycleNumber == number:
			return w
		case w != nil && w.lifecycleNumber > number:
			return &lifecycleWaiters{lifecycleNumber: number} // already handled, so the record is discarded
		}
		if l.record.CompareAndSwap(w, &lifecycleWaiters{lifecycleNumber: number}) {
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
	future := FutureOf(e.Sender)
	localHandlerWaits := future != nil && future.requester.Load() != nil
	if !localHandlerWaits && (e.Meta == nil || e.Meta.Header[grains.Callers] == "") {
		return c // no handler is waiting for e, on this node or another
	}
	w := c.cell.waiters.get(c.number)
	w.mu.Lock()
	w.requests = append(slices.DeleteFunc(w.requests, Envelope.callerIsGone), e)
	w.recheck = slices.DeleteFunc(w.recheck, (*Future).Completed)
	recheck := slices.Clone(w.recheck)
	w.mu.Unlock()
	for _, f := range recheck {
		f.checkCycle()
	}
	return c
}

// callerIsGone reports whether the caller has stopped waiting for a reply to e.
func (e Envelope) callerIsGone() bool {
	if f := FutureOf(e.Sender); f != nil {
		return f.Completed()
	}
	return e.Meta != nil && !e.Meta.Deadline.IsZero() && time.Until(e.Meta.Deadline) <= 0
}

// waitingRequests returns the waiting requests. If f is not nil, it is checked for a cycle again
// whenever a request is added.
func (w *lifecycleWaiters) waitingRequests(f *Future) []Envelope {
	w.mu.Lock()
	defer w.mu.Unlock()
	if f != nil && !slices.Contains(w.recheck, f) {
		w.recheck = append(slices.DeleteFunc(w.recheck, (*Future).Completed), f)
	}
	return slices.DeleteFunc(slices.Clone(w.requests), Envelope.callerIsGone)
}

// hasBlockedHandler reports whether a handler is blocked on f.
func (f *Future) hasBlockedHandler() bool { return f.state.Load()&blocking != 0 }

// markBlocked records that a is now blocked on f, and fails f if that completes a cycle.
func (f *Future) markBlocked(a *requester) {
	f.mu.Lock()
	f.state.Or(blocking)
	onBlocked := a.onBlocked
	a.onBlocked = nil
	f.mu.Unlock()
	if onBlocked != nil {
		onBlocked()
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
	to := f.system.canonicalPID(a.to)
	if path := f.searchFuture(to, f, maxCallers); path != nil {
		f.failWithCycle(to, path)
	}
}

// blockedOrNotify reports whether a handler is blocked on f. If its handler has yet to block, it arranges for notify to be called then.
func (f *Future) blockedOrNotify(notify func()) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	a := f.requester.Load()
	if a == nil || f.hasBlockedHandler() {
		return a != nil
	}
	earlier := a.onBlocked
	a.onBlocked = func() {
		if earlier != nil {
			earlier()
		}
		notify()
	}
	return false
}

// failWithCycle fails f with a CycleError. A local request is then skipped; one that was sent to
// another node may still run.
func (f *Future) failWithCycle(to *PID, path []*PID) {
	e := &CycleError{sent: f.state.Load()&sent != 0 && cellOf(to) == nil}
	for _, pid := range slices.Backward(path) {
		e.Actors = append(e.Actors, displayName(pid))
	}
	e.Actors = append(e.Actors, displayName(to))
	f.end(nil, func() error {
		f.state.Or(failedUnanswered | expired)
		return e
	})
}

// searchFuture follows the chain of handlers blocked on f, up to the given length. If it reaches the actor to, it returns the chain with
// that as the last element; otherwise it returns nil. checking is the future at which the search began. The result depends on which
// handlers have blocked so far, so its search is repeated when more of them do.
func (f *Future) searchFuture(to *PID, checking *Future, limit int) []*PID {
	a := f.requester.Load()
	if limit == 0 || a == nil || !f.blockedOrNotify(checking.checkCycle) {
		return nil
	}
	self := &a.cell.pid
	if sameActor(self, to) {
		return []*PID{self}
	}
	path := a.searchHandler(to, checking, limit-1)
	if path == nil {
		return nil
	}
	return append([]*PID{self}, path...)
}

// searchHandler continues the search with the requests that wait for a: the one that it is handling or, during *Started or *Stopping,
// those that OnBehalf has recorded.
func (a *requester) searchHandler(to *PID, checking *Future, limit int) []*PID {
	if a.lifecycleNumber == 0 {
		return a.cell.system.searchRequest(Envelope{Sender: a.sender, Meta: a.meta}, to, checking, limit)
	}
	for _, e := range a.cell.waiters.get(a.lifecycleNumber).waitingRequests(checking) {
		if path := a.cell.system.searchRequest(e, to, checking, limit); path != nil {
			return path
		}
	}
	return nil
}

// searchRequest continues the search with the handlers that are waiting for a reply to e.
func (s *System) searchRequest(e Envelope, to *PID, checking *Future, limit int) []*PID {
	if f := FutureOf(e.Sender.originalSender()); f != nil && f.requester.Load() != nil {
		return f.searchFuture(to, checking, limit)
	}
	for _, chain := range e.Meta.callers() {
		var path []*PID
		for line := range strings.SplitSeq(chain, "\n") {
			address, id, ok := strings.Cut(line, "/")
			if !ok {
				break
			}
			path = append(path, s.canonicalPID(NewPID(address, id)))
			if sameActor(path[len(path)-1], to) {
				return path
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

// chains returns the chains of handlers that are waiting for f, each with at most limit lines.
func (f *Future) chains(limit int) []string {
	a := f.requester.Load()
	if limit == 0 || a == nil || !f.hasBlockedHandler() {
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
		waits = a.cell.waiters.get(a.lifecycleNumber).waitingRequests(nil)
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

// canonicalPID returns the canonical PID of a local actor, and otherwise pid. An actor that has
// yet to be activated is identified by the name it will have.
func (s *System) canonicalPID(pid *PID) *PID {
	if c := s.local(pid); c != nil {
		return &c.pid
	}
	if id, direct := strings.CutPrefix(pid.ID, grains.Direct); direct {
		return s.canonicalPID(NewPID(pid.Address, id))
	}
	return pid
}

// sameActor reports whether two results of System.canonicalPID identify the same actor.
func sameActor(p, q *PID) bool {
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
