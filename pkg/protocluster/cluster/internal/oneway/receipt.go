package oneway

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/peermsg"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/window"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file lets a session outlive its host. A member that leaves can't wait for a sender that is cut off, which may be dead. It gives
// the other members a receipt for each session instead, from which the sender later learns which of its batches were taken.

const (
	// receiptTimeout is how long a sender waits for the other members before it concludes that a host has left no receipt.
	receiptTimeout = 2 * time.Second
	// maxSearch replaces it while none of them answers. The node's calls to the grains concerned wait meanwhile.
	maxSearch = 30 * time.Second
)

type keptReceipt struct {
	*clusterpb.Receipt
	since time.Time
}

// Close makes r take no more messages, and sends the receipts of its sessions to the other members. It waits until one of them has
// those, for at most grains.HandOnFor, or until ctx is done.
func (r *Receiver) Close(ctx context.Context) {
	notice := &clusterpb.Retiring{Member: r.Roster.Self().ID, Receipts: r.closeSessions()}
	if len(notice.GetReceipts()) == 0 {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, grains.HandOnFor)
	defer cancel()
	for failures := 1; ; failures++ {
		heirs := slices.DeleteFunc(slices.Clone(r.Roster.View().Members), func(m roster.Member) bool {
			return m.ID == notice.GetMember() || m.Status > roster.Up
		})
		kept := anyReply(ctx, r.System, heirs, notice, func(*clusterpb.Retiring) bool { return true })
		if kept || len(heirs) == 0 || !pause(ctx, failures, maxPause) {
			return
		}
	}
}

// closeSessions makes r take no more messages, and returns the receipts of its sessions.
func (r *Receiver) closeSessions() (receipts []*clusterpb.Receipt) {
	r.mu.Lock()
	r.closed.Store(true)
	sessions := slices.Collect(maps.Values(r.sessions))
	r.mu.Unlock()

	for _, s := range sessions {
		s.mu.Lock() // a batch that is being handled may have been taken in part
		floor, acks := s.Acks()
		s.mu.Unlock()

		receipt := &clusterpb.Receipt{Session: s.id, Floor: floor}
		for _, v := range acks {
			receipt.Verdicts = append(receipt.Verdicts, encodeAck(r.Remote.Types(), v))
		}
		receipts = append(receipts, receipt)
	}
	return receipts
}

// Keep keeps the receipts of another member, for at least forgetAfter.
func (r *Receiver) Keep(receipts []*clusterpb.Receipt) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.receipts == nil {
		r.receipts = make(map[uint64]keptReceipt)
	}

	maps.DeleteFunc(r.receipts, func(_ uint64, k keptReceipt) bool { return time.Since(k.since) > forgetAfter })
	for _, receipt := range receipts {
		r.receipts[receipt.GetSession()] = keptReceipt{receipt, time.Now()}
	}
}

// Receipt returns the receipt that another member has left for a session, or nil.
func (r *Receiver) Receipt(session uint64) *clusterpb.Receipt {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.receipts[session].Receipt
}

// findReceipt asks all members for the receipt of the session, if any of its batches is in doubt. It returns nil if they have none, as
// after a crash. It keeps asking for up to maxSearch while this node is cut off from all the others.
func (c *hostSender) findReceipt(ctx context.Context) (receipt *clusterpb.Receipt) {
	c.mu.Lock()
	inDoubt := c.window.InDoubt(c.address)
	c.mu.Unlock()
	if !inDoubt {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, maxSearch)
	defer cancel()
	request := peermsg.GetFinalAcks(c.session)
	for failures := 0; pause(ctx, failures, maxPause); failures++ {
		view, replies := c.Roster.View(), 0
		found := anyReply(ctx, c.System, view.Members, request, func(reply *clusterpb.ContractReply) bool {
			replies++
			receipt = reply.GetReceipt()
			return receipt != nil
		})

		ownReplies := 0 // a member also asks itself, which proves nothing about its links
		if view.Has(c.Roster.Self().ID) {
			ownReplies = 1
		}
		if isolated := replies <= ownReplies && len(view.Members) > ownReplies; found || !isolated {
			break
		}
	}
	return receipt
}

// applyReceipt ends the session by its receipt. c.mu must be held.
func (c *hostSender) applyReceipt(receipt *clusterpb.Receipt) report {
	return c.window.ApplyFinalAcks(c.address, func(b *batch) (window.Ack, bool) {
		i := b.Number - receipt.GetFloor()
		if i >= uint64(len(receipt.GetVerdicts())) {
			return nil, false
		}
		return c.decodeAck(b, receipt.GetVerdicts()[i]), true
	})
}

// anyReply sends request to all members at once, and calls accept with each reply as it arrives, until that returns true. It returns
// false if none is accepted within receiptTimeout, or before ctx is done.
func anyReply[R any](ctx context.Context, system *actor.System, members []roster.Member, request any, accept func(R) bool) bool {
	var waiting sync.WaitGroup
	defer waiting.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	answers := make(chan any, len(members))
	for _, m := range members {
		future := system.RequestFuture(roster.Endpoint(m.Address), request, receiptTimeout)
		waiting.Go(func() {
			answer, _ := future.Wait(ctx)
			answers <- answer
		})
	}

	for range members {
		if reply, ok := (<-answers).(R); ok && accept(reply) {
			return true
		}
	}
	return false
}
