package oneway

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
)

// This file keeps a handler from waiting for room that only it can make. A handler that finds no room asks whose room its receiver is
// waiting for, and so on. If the answers lead back to it, those grains are deadlocked. The fullest of them then gets an overdraft: it
// sends a few messages although its receiver is full. That only evens out their backlogs, and no other sender adds to a full one, so
// they stay near their limits unless the cycle itself multiplies its messages.

const (
	maxCycle     = 256         // the most grains that a search visits
	queryTimeout = time.Second // for each answer

	maxFill       = 2           // a receiver that is this many times full gets no overdraft
	overdraftPart = 16          // an overdraft is this part of the receiver's backlog, or one message
	overdraftFor  = time.Second // what is left of it then expires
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

// breakDeadlock reports whether a handler may exceed the limits of its receiver, which is waiting for it. It takes how full the two are,
// and the fullest grain that could break the same deadlock; see [grains.Room.Fill].
func breakDeadlock(sender, receiver, fullest float64) (overdraws bool, err error) {
	switch {
	case sender < fullest:
		return false, nil
	case receiver >= maxFill:
		return false, ErrCycleGrows
	}
	return true, nil
}

// Overdraw reports whether a handler of from, which has found no room in to, may send its message of the given size anyway. Otherwise
// the handler counts as waiting until [Sender.EndWait], and must call Overdraw again now and then. The error is [ErrCycleGrows].
func (s *Sender) Overdraw(ctx context.Context, from, to identity, size int) (bool, error) {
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
	fullest := own.GetFill()
	if !isCaller(ctx, to) { // a caller can't break the deadlock
		var deadlocked bool
		if fullest, deadlocked = s.followWaits(ctx, from, receiver); !deadlocked {
			return false, nil
		}
	}

	overdraws, err := breakDeadlock(own.GetFill(), receiver.GetFill(), fullest)
	if overdraws {
		s.grantOverdraft(e, int(receiver.GetBytes())/overdraftPart-size)
	}
	return overdraws, err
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
	callers, _ := ctx.Value(grains.Waiting{}).(string)
	return strings.Contains(callers+"\n", "/"+id.Grain()+"\n")
}

// followWaits reports whether w, the wait of start's receiver, leads back to start. It also returns how full the fullest grain on the
// way is, apart from start.
func (s *Sender) followWaits(ctx context.Context, start identity, w *clusterpb.Wait) (fullest float64, leadsBack bool) {
	var path []string
	for next := w.GetReceiver(); next != "" && len(path) < maxCycle && !slices.Contains(path, next); next = w.GetReceiver() {
		fullest = max(fullest, w.GetFill())
		if next == start.Grain() {
			return fullest, true
		}
		path = append(path, next)
		w = s.askWaitOf(ctx, next)
	}
	return 0, false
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

	request := &clusterpb.ContractRequest{WaitOf: grain}
	answer, _ := s.System.RequestFuture(roster.Endpoint(address), request, queryTimeout).Wait(ctx)
	reply, _ := answer.(*clusterpb.ContractReply)
	return reply.GetWait()
}

// WaitOf returns the backlog of a grain on this node, and whose room it is waiting for. The second is empty unless the grain is at least
// half full. Otherwise whoever waits for it needs only time, even with the most unsaved messages that count; see [grains.Unsaved].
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
