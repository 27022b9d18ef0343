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
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
)

// This file keeps a handler from waiting for room that only it can make. A full grain that finds its receiver full asks which grain that
// one is waiting for, and so on. If the answers lead back to it, it is in a cycle, and may use the reserves of its receivers. If they
// lead back although those are full too, the cycle is growing, and the send fails. All other senders only wait.

const (
	maxCycle     = 256         // the most grains that a search visits
	queryTimeout = time.Second // for each answer
	overflowFor  = time.Second // how long the sends of a growing cycle fail without another search
)

// ErrCycleGrows is the error of a send for which no wait can make room.
var ErrCycleGrows = fmt.Errorf("%w: the receiver is full, and is waiting for the sender, which is full too; "+
	"send fewer messages for each one that is handled, or use state.Post", actor.ErrOverloaded)

// cycles records the grains of this node that have found no room. Sender.mu guards it.
type cycles struct {
	waits     map[identity]identity // the receiver that each is waiting for
	overflows map[identity]bool     // those whose cycles have been found to grow, until overflowFor has passed
}

// NoteWait records that a handler of from is waiting for room in to, until [Sender.EndWait]. Call it again now and then. It may put from in
// a cycle, and returns [ErrCycleGrows] if the handler must stop waiting.
func (s *Sender) NoteWait(ctx context.Context, from *activation.Activation, to identity) error {
	s.mu.Lock()
	s.cycles.waits[from.ID] = to
	overflows := s.cycles.overflows[from.ID]
	s.mu.Unlock()

	switch {
	case overflows:
		return ErrCycleGrows
	case !from.InCycle():
		if isCaller(ctx, to) || s.leadsBack(ctx, from.ID, false) {
			from.JoinCycle()
		}
	case s.leadsBack(ctx, from.ID, true):
		s.noteOverflow(from.ID)
		return ErrCycleGrows
	}
	return nil
}

// EndWait records that from is no longer waiting.
func (s *Sender) EndWait(from *activation.Activation) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.cycles.waits, from.ID)
}

func (s *Sender) noteOverflow(id identity) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cycles.overflows[id] = true
	time.AfterFunc(overflowFor, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.cycles.overflows, id)
	})
}

// isCaller reports whether id is waiting for a reply from the handler of ctx.
func isCaller(ctx context.Context, id identity) bool {
	callers, _ := ctx.Value(grains.Waiting{}).(string)
	return strings.Contains(callers+"\n", "/"+id.Grain()+"\n")
}

// leadsBack reports whether start is one of a cycle of full grains, each of which is waiting for the next.
func (s *Sender) leadsBack(ctx context.Context, start identity, reserveFull bool) bool {
	path := []string{start.Grain()}
	next := s.WaitOf(path[0], reserveFull)
	for next != "" && len(path) < maxCycle && !slices.Contains(path, next) {
		path = append(path, next)
		next = s.askWaitOf(ctx, next, reserveFull)
	}
	return next == path[0]
}

// askWaitOf is like WaitOf for a grain on any member. It returns "" if there is no answer.
func (s *Sender) askWaitOf(ctx context.Context, grain string, reserveFull bool) string {
	id, ok := activation.ParseGrain(grain)
	if !ok {
		return ""
	}
	address := s.Route(ctx, id)
	if address == "" || address == s.System.Address() {
		return s.WaitOf(grain, reserveFull)
	}

	request := &clusterpb.ContractRequest{WaitOf: grain, ReserveFull: reserveFull}
	answer, _ := s.System.RequestFuture(roster.Endpoint(address), request, queryTimeout).Wait(ctx)
	reply, _ := answer.(*clusterpb.ContractReply)
	return reply.GetWaitsFor()
}

// WaitOf returns the actor ID of the grain whose room the given one is waiting for on this node. It returns "" unless that one is
// full itself, and also has a full reserve if reserveFull is set.
func (s *Sender) WaitOf(grain string, reserveFull bool) string {
	id, _ := activation.ParseGrain(grain)
	s.mu.Lock()
	to, waits := s.cycles.waits[id]
	s.mu.Unlock()

	// It counts as full once it is for a sender with many unsaved messages, which only the ordinary limit considers.
	access, unsaved := grains.Ordinary, grains.Unsaved{Messages: math.MaxInt, Bytes: math.MaxInt}
	if reserveFull {
		access, unsaved = grains.InCycle, grains.Unsaved{}
	}
	if !waits || s.CheckRoom(id, access, unsaved) == nil {
		return ""
	}
	return to.Grain()
}
