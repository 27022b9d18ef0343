package oneway

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/peermsg"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/window"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
)

// cycles finds and breaks deadlocks between full grains. Suppose that A and B are both full, and each one's handler sends to the other.
// Neither handler can return, so neither grain makes room. One of them therefore gets an overdraft: it sends although its receiver
// is full. A handler that finds no room keeps calling [Sender.Overdraw], which grants an overdraft in two cases:
//
//   - The handler is in a deadlock. It asks which grain its receiver is waiting for, then asks that grain, and finds that the
//     answers lead back to its own grain. It may then pass a part of its backlog to a receiver that is no fuller. That only evens out
//     the two backlogs, so they stay near their limits unless the cycle multiplies its messages.
//   - The handler is overdue, which means that it has waited for maxWait. It may then send one message. That covers the waits that the
//     search can't follow: for the memory of a whole kind, for a reply, or in a long cycle. If the receiver is waiting too, the handler
//     assumes a deadlock.
//
// A grain's fill is its backlog as a fraction of its limit, so the grain is full at 1. Sender.mu guards cycles.
type cycles struct {
	waits      map[identity]identity // for each grain that a send of this node blocks, the receiver that has no room
	overdrafts map[edge]int          // the bytes that a sender may still send to a full receiver without another search
}

// An edge is a sending grain and its receiver.
type edge struct{ from, to identity }

const (
	maxCycle     = 8               // the most grains that a search visits; it is small, because every waiting handler repeats the search
	queryTimeout = time.Second     // how long a search waits for each answer from another member
	maxWait      = 2 * time.Second // a handler is overdue once it has waited this long

	// maxOverdueFill is the receiver's fill from which being overdue earns no overdraft. If overdue handlers could raise the fill to
	// window.MaxFill, a cycle through that receiver would seem to be growing, and its sends would fail.
	maxOverdueFill = 1.5

	overdraftPart = 16          // in a deadlock, a handler may send 1/overdraftPart of the smaller backlog, and at least one message
	overdraftFor  = time.Second // the unused part of that allowance expires after at most this time
)

// ErrCycleGrows is the error of a send for which no wait can make room.
var ErrCycleGrows = fmt.Errorf("%w: the receiver is full, and is waiting for the sender, which is full too; "+
	"send fewer messages for each one that is handled, or use state.Post", actor.ErrOverloaded)

// BlockedGrain returns the grain that can't continue while the caller with ctx waits for room in the grain to. That is the caller's grain.
// For a plain actor, such as a child, it is to, if that is waiting for the actor's reply. Other callers get no overdraft.
func BlockedGrain(ctx context.Context, to activation.Identity) (_ activation.Identity, ok bool) {
	if a := activation.Of(ctx); a != nil {
		return a.ID, true
	}
	return to, isCaller(ctx, to)
}

// Overdraw reports whether the grain from may send a message of the given size to the full grain to. The sender has been waiting since
// began. If the result is false, the sender must call Overdraw again now and then. Either way, it must call [Sender.EndWait] once it
// stops waiting. The only error is [ErrCycleGrows].
func (s *Sender) Overdraw(ctx context.Context, from, to identity, size int, began time.Time) (bool, error) {
	e := edge{from, to}
	s.mu.Lock()
	if s.cycles.overdrafts[e] > 0 {
		s.cycles.overdrafts[e] -= size
		s.mu.Unlock()
		return true, nil
	}
	s.cycles.waits[from] = to
	overdraftInFlight := s.window.IsOverdrawn(key{id: to})
	s.mu.Unlock()
	if overdraftInFlight {
		return false, nil // the receiver's fill doesn't include that overdraft yet, so it is too early to judge
	}

	sender := s.WaitOf(from.Grain())
	receiver := s.askWaitOf(ctx, to.Grain())
	isOverdue := time.Since(began) >= maxWait && receiver != nil && receiver.GetFill() < maxOverdueFill

	senderFill := sender.GetFill()
	var deadlocked bool
	switch {
	case isCaller(ctx, to):
		// The receiver can't make room before this handler returns, so only this handler can break the deadlock. Its grain
		// therefore counts as the fuller of the two.
		deadlocked = true
		senderFill = math.Inf(1)
	case isOverdue:
		deadlocked = receiver.GetReceiver() != "" // the receiver is waiting for room too
	default:
		deadlocked = s.leadsBack(ctx, receiver, from)
	}

	move := window.BreakDeadlock(senderFill, receiver.GetFill())
	switch {
	case !deadlocked, move == window.KeepWaiting:
		return isOverdue, nil
	case activation.CallersFrom(ctx) == "":
		// Only the actor's own goroutine has callers, so this is another one. The handler may be waiting for this goroutine, but after
		// actor.Reenter the grain keeps making room. The goroutine therefore sends one message at a time, and waits instead of failing.
		return move == window.Overdraw, nil
	case move == window.GiveUp:
		return false, ErrCycleGrows
	}

	allowance := int(min(sender.GetBytes(), receiver.GetBytes())) / overdraftPart
	s.grantOverdraft(e, allowance-size)
	return true, nil
}

// EndWait records that from is no longer waiting.
func (s *Sender) EndWait(from identity) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.cycles.waits, from)
}

// grantOverdraft lets the sender of e send the given bytes without another search, until they expire.
func (s *Sender) grantOverdraft(e edge, bytes int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, hasTimer := s.cycles.overdrafts[e]
	if !hasTimer {
		time.AfterFunc(overdraftFor, func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			delete(s.cycles.overdrafts, e)
		})
	}
	s.cycles.overdrafts[e] = bytes
}

// isCaller reports whether id is the grain whose handler is running with ctx, or is waiting for that handler's reply. The list of
// callers has a line "address/actor ID" for each such actor.
func isCaller(ctx context.Context, id identity) bool {
	return strings.Contains(activation.CallersFrom(ctx)+"\n", "/"+id.Grain()+"\n")
}

// leadsBack reports whether the chain of waits that begins with w reaches the grain start. It gives up after maxCycle grains, or if the
// chain runs into a cycle that start is not part of.
func (s *Sender) leadsBack(ctx context.Context, w *clusterpb.Wait, start identity) bool {
	var path []string
	next := w.GetReceiver()
	for next != "" && len(path) < maxCycle && !slices.Contains(path, next) {
		if next == start.Grain() {
			return true
		}
		path = append(path, next)
		next = s.askWaitOf(ctx, next).GetReceiver()
	}
	return false
}

// askWaitOf is like WaitOf for a grain on any member. It returns nil if there is no answer.
func (s *Sender) askWaitOf(ctx context.Context, grain string) *clusterpb.Wait {
	id, ok := activation.ParseGrain(grain)
	if !ok {
		return nil
	}
	address := s.Route(ctx, id)
	if address == "" || address == s.System.Address() {
		return s.WaitOf(grain)
	}

	request := peermsg.GetWait(grain)
	answer, _ := s.System.RequestFuture(roster.Endpoint(address), request, queryTimeout).Wait(ctx)
	reply, _ := answer.(*clusterpb.ContractReply)
	return reply.GetWait()
}

// WaitOf returns the backlog and fill of a grain on this node, and the receiver that the grain is waiting for, if any.
//
// A grain that is less than half full names no receiver, because no handler has to wait for that grain to make room. The threshold is
// a half and not 1, because a handler's own unsaved messages can count for the other half; see grains.Unsaved.
func (s *Sender) WaitOf(grain string) *clusterpb.Wait {
	id, _ := activation.ParseGrain(grain)
	bytes, fill := s.Backlog(id)
	w := &clusterpb.Wait{Fill: fill, Bytes: uint64(max(bytes, 0))}

	s.mu.Lock()
	defer s.mu.Unlock()
	to, waits := s.cycles.waits[id]
	if waits && fill >= 0.5 {
		w.Receiver = to.Grain()
	}
	return w
}
