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

// This file keeps a handler from waiting for room that only it can make. It gets an overdraft instead, and sends although its receiver
// is full. There are two ways to get one:
//
//   - The handler asks whose room its receiver is waiting for, and so on. If the answers lead back to it, those grains are deadlocked,
//     and it may pass a part of its backlog to a receiver that is no fuller. That only evens out their backlogs, and no other sender
//     adds to a full one, so they stay near their limits unless the cycle itself multiplies its messages.
//   - The handler has waited for maxWait, and may send one message. That covers the waits that no search can follow: for the memory
//     of a whole kind, for a reply, or in a long cycle. If its receiver is waiting too, the two count as deadlocked.

const (
	maxCycle     = 8           // the most grains that a search visits, because every waiting handler repeats it
	queryTimeout = time.Second // for each answer
	maxWait      = 2 * time.Second

	maxOverdueFill = 1.5         // the rest, up to window.MaxFill, is for deadlocks, which other senders must not turn into failures
	overdraftPart  = 16          // in a deadlock, an overdraft is this part of the smaller backlog, or one message
	overdraftFor   = time.Second // what is left of it then expires
)

// ErrCycleGrows is the error of a send for which no wait can make room.
var ErrCycleGrows = fmt.Errorf("%w: the receiver is full, and is waiting for the sender, which is full too; "+
	"send fewer messages for each one that is handled, or use state.Post", actor.ErrOverloaded)

// cycles records the grains of this node that have found no room. Sender.mu guards it.
type cycles struct {
	waits      map[identity]identity // the receiver that each is waiting for
	overdrafts map[edge]int          // the bytes that are left
}

type edge struct{ from, to identity }

// Overdraw reports whether a handler of from, which has found no room in to since began, may send its message of the given size anyway.
// Otherwise the handler counts as waiting until [Sender.EndWait], and must call Overdraw again now and then. The error is [ErrCycleGrows].
func (s *Sender) Overdraw(ctx context.Context, from, to identity, size int, began time.Time) (bool, error) {
	e := edge{from, to}
	s.mu.Lock()
	if s.cycles.overdrafts[e] > 0 {
		s.cycles.overdrafts[e] -= size
		s.mu.Unlock()
		return true, nil
	}
	s.cycles.waits[from] = to
	onItsWay := s.window.IsOverdrawn(key{id: to}) // the receiver's backlog doesn't show the last overdraft yet
	s.mu.Unlock()
	if onItsWay {
		return false, nil
	}

	own := s.WaitOf(from.Grain())
	receiver := s.askWaitOf(ctx, to.Grain())
	isOverdue := time.Since(began) >= maxWait && receiver != nil && receiver.GetFill() < maxOverdueFill

	senderFill, deadlocked := own.GetFill(), true
	switch {
	case isCaller(ctx, to):
		senderFill = math.Inf(1) // a caller can't break the deadlock
	case isOverdue:
		deadlocked = receiver.GetReceiver() != ""
	default:
		deadlocked = s.leadsBack(ctx, receiver, from)
	}
	if !deadlocked {
		return isOverdue, nil
	}

	move := window.BreakDeadlock(senderFill, receiver.GetFill())
	switch {
	case move == window.KeepWaiting:
		return isOverdue, nil
	case activation.CallersFrom(ctx) == "":
		// The caller is not on the actor's goroutine. The handler may be waiting for it, but after actor.Reenter the grain goes on
		// making room. So the caller sends one message at a time, and waits instead of failing.
		return move == window.Overdraw, nil
	case move == window.GiveUp:
		return false, ErrCycleGrows
	}
	s.grantOverdraft(e, int(min(own.GetBytes(), receiver.GetBytes()))/overdraftPart-size)
	return true, nil
}

// EndWait records that from is no longer waiting.
func (s *Sender) EndWait(from identity) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.cycles.waits, from)
}

func (s *Sender) grantOverdraft(e edge, bytes int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, expires := s.cycles.overdrafts[e]; !expires {
		time.AfterFunc(overdraftFor, func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			delete(s.cycles.overdrafts, e)
		})
	}
	s.cycles.overdrafts[e] = bytes
}

// isCaller reports whether id is waiting for a reply from the handler of ctx.
func isCaller(ctx context.Context, id identity) bool {
	return strings.Contains(activation.CallersFrom(ctx)+"\n", "/"+id.Grain()+"\n")
}

// leadsBack reports whether w, and the waits that follow from it, lead to start.
func (s *Sender) leadsBack(ctx context.Context, w *clusterpb.Wait, start identity) bool {
	var path []string
	for next := w.GetReceiver(); next != "" && len(path) < maxCycle && !slices.Contains(path, next); {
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

// WaitOf returns the backlog of a grain on this node, and whose room it is waiting for. The second is empty unless the grain is at least
// half full. Otherwise whoever waits for it needs only time, even with the most unsaved messages that count; see grains.Unsaved.
func (s *Sender) WaitOf(grain string) *clusterpb.Wait {
	id, _ := activation.ParseGrain(grain)
	bytes, fill := s.Backlog(id)
	w := &clusterpb.Wait{Fill: fill, Bytes: uint64(max(bytes, 0))}

	s.mu.Lock()
	defer s.mu.Unlock()
	if to, waits := s.cycles.waits[id]; waits && fill >= 0.5 {
		w.Receiver = to.Grain()
	}
	return w
}
