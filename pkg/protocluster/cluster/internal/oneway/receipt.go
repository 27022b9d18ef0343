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

// This file saves the messages whose acks were lost while their host was leaving. For example:
//
//  1. A client sends batches 7 and 8 to member n2, and its connection breaks. It can't tell whether n2 has taken them.
//  2. n2 leaves. It can't wait for the client, which may be dead. Instead, [Receiver.Close] gives the other members a receipt for each
//     session, which holds that session's final acks. They store it with [Receiver.Keep].
//  3. The client sees that n2 is gone, and hostSender.findReceipt asks the members for the receipt.
//  4. The receipt has an ack for batch 7 only. The client sends the messages of batch 8 to their new hosts.
//
// Without the receipt, the client would have to give up both batches, because a message must never be delivered twice.

const (
	// receiptTimeout is how long a node waits for the other members to answer a request that stores or fetches a receipt.
	receiptTimeout = 2 * time.Second
	// maxSearch is how long a sender keeps asking for a receipt while no other member answers. The node's calls to the grains with
	// unconfirmed messages wait meanwhile.
	maxSearch = 30 * time.Second
)

// A keptReceipt is a receipt that this member keeps for one that has left.
type keptReceipt struct {
	*clusterpb.Receipt
	since time.Time
}

// Close makes r take no more messages, and sends the receipts of its sessions to the members that aren't leaving. It waits until one
// member has confirmed them, for at most grains.HandOnFor, or until ctx is done.
func (r *Receiver) Close(ctx context.Context) {
	notice := &clusterpb.Retiring{Member: r.Roster.Self().ID, Receipts: r.closeSessions()}
	if len(notice.GetReceipts()) == 0 {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, grains.HandOnFor)
	defer cancel()
	for failures := 1; ; failures++ {
		staying := slices.DeleteFunc(slices.Clone(r.Roster.View().Members), func(m roster.Member) bool {
			return m.ID == notice.GetMember() || m.Status > roster.Up
		})
		kept := anyReply(ctx, r.System, staying, notice, func(*clusterpb.Retiring) bool { return true })
		if kept || len(staying) == 0 || !pause(ctx, failures, maxPause) {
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
		s.mu.Lock() // wait for any batch in progress, because some of its messages may already be taken
		first, acks := s.Acks()
		s.mu.Unlock()

		receipt := &clusterpb.Receipt{Session: s.id, Floor: first}
		for _, ack := range acks {
			receipt.Verdicts = append(receipt.Verdicts, encodeAck(r.Remote.Types(), ack))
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

// findReceipt asks all members for the receipt of the session, if the host may have taken a batch whose ack is missing. It returns nil
// if no member has the receipt, as after a crash. While this node is cut off from all the others, it keeps asking for up to maxSearch.
func (hs *hostSender) findReceipt(ctx context.Context) (receipt *clusterpb.Receipt) {
	hs.mu.Lock()
	inDoubt := hs.window.InDoubt(hs.address)
	hs.mu.Unlock()
	if !inDoubt {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, maxSearch)
	defer cancel()
	request := peermsg.GetFinalAcks(hs.session)
	for failures := 0; pause(ctx, failures, maxPause); failures++ {
		view := hs.Roster.View()
		replies := 0
		found := anyReply(ctx, hs.System, view.Members, request, func(reply *clusterpb.ContractReply) bool {
			replies++
			receipt = reply.GetReceipt()
			return receipt != nil
		})

		ownReplies := 0 // a member also asks itself, which proves nothing about its links
		if view.Has(hs.Roster.Self().ID) {
			ownReplies = 1
		}
		isCutOff := replies <= ownReplies && len(view.Members) > ownReplies
		if found || !isCutOff {
			break
		}
	}
	return receipt
}

// applyReceipt ends the session with the final acks in receipt. hs.mu must be held.
func (hs *hostSender) applyReceipt(receipt *clusterpb.Receipt) report {
	return hs.window.ApplyFinalAcks(hs.address, func(b *batch) (window.Ack, bool) {
		i := b.Number - receipt.GetFloor() // Verdicts holds the acks, beginning with that of batch number Floor
		if i >= uint64(len(receipt.GetVerdicts())) {
			return nil, false
		}
		return hs.decodeAck(b, receipt.GetVerdicts()[i]), true
	})
}

// anyReply sends request to all members at once, and calls accept with each reply as it arrives, until accept returns true. It returns
// false if no reply is accepted within receiptTimeout, or before ctx is done.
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
