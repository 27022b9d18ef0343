package oneway

import (
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/window"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// A Receiver queues and confirms the one-way messages that other nodes send to a member. Each member has one.
//
// A sending node first asks for a session, and the member's endpoint calls [Receiver.Open]. The actor system then passes each of that
// node's batches to [Receiver.Receive], which puts the messages in their grains' mailboxes or buffers, and replies with an ack.
// A member that leaves calls [Receiver.Close]. A Receiver is safe for concurrent use.
type Receiver struct {
	System *actor.System
	Remote *remote.Remote
	Roster *roster.Roster
	Table  *activation.Table
	// Accepts reports whether id belongs on this member, so that the member may queue a message for id. The argument forwarded
	// reports whether a move has left that message behind on another member. Accepts does not block.
	Accepts func(id identity, forwarded bool) bool

	closed atomic.Bool // the Receiver takes no more messages, and opens no sessions; set with mu held

	mu       sync.Mutex
	receipts map[uint64]keptReceipt // of other members, by session
	sessions map[string]*session    // by the sender's address
	swept    time.Time              // when old sessions were last forgotten
}

// ReceiverID is the actor ID to which batches are sent. It is part of the wire protocol.
const ReceiverID = roster.EndpointName + "/sends"

// A member forgets a session only if it has been unused for forgetAfter, and keptSessions others have been used since. A sender closes
// an idle one much sooner, so only a sender that was cut off for this long can miss its session.
const (
	forgetAfter  = 10 * time.Minute
	keptSessions = 1024
)

// A session holds the acks and refusals for one sending node.
type session struct {
	id   uint64
	used time.Time // when it was opened or last got a batch; guarded by Receiver.mu

	mu sync.Mutex // held while a batch is handled, because a repeat of that batch can arrive on another connection
	window.Session[arrival]
}

// An arrival is a message of a batch, or the error in decoding it.
type arrival struct {
	wire.Message
	err error
}

// Open begins a session with the node at the given address, and forgets that node's previous one. It returns nil after
// [Receiver.Close], because the session would have no receipt.
func (r *Receiver) Open(from string) *clusterpb.ContractReply {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed.Load() {
		return nil
	}

	now := time.Now()
	if r.sessions == nil {
		r.sessions = make(map[string]*session)
	}
	if len(r.sessions) > keptSessions && now.Sub(r.swept) > idleTimeout {
		r.sweep()
		r.swept = now
	}

	s := &session{id: rand.Uint64() | 1, used: now} // random, so that a restarted member doesn't recognize the ID; never zero
	r.sessions[from] = s
	return &clusterpb.ContractReply{Session: s.id, MaxMessageBytes: uint64(r.Remote.Internal(hooks.Key{}).MaxPacked())}
}

// sweep forgets old sessions. r.mu must be held, and there must be more than keptSessions.
func (r *Receiver) sweep() {
	newestFirst := slices.SortedFunc(maps.Values(r.sessions), func(a, b *session) int { return b.used.Compare(a.used) })
	oldestKept := newestFirst[keptSessions-1].used
	maps.DeleteFunc(r.sessions, func(_ string, s *session) bool { return s.used.Before(oldestKept) && time.Since(s.used) > forgetAfter })
}

// find returns the session with the node at the given address if it has the given ID, and otherwise nil.
func (r *Receiver) find(from string, id uint64) *session {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.sessions[from]
	if s == nil || s.id != id {
		return nil
	}
	s.used = time.Now()
	return s
}

// Receive answers e if it is a batch that was sent to [ReceiverID], and otherwise returns false. No actor has that ID, so the actor
// system calls Receive in place of one. It does not block.
func (r *Receiver) Receive(id string, e actor.Envelope) bool {
	sends, ok := e.Message.(*clusterpb.Sends)
	if !ok || id != ReceiverID || e.Sender == nil {
		return false
	}
	reader := wire.NewReader(r.Remote.Types(), e.Sender.Address)
	if reader.Read(sends.GetBatch()) != nil {
		return false
	}

	reply := r.answer(e.Sender.Address, sends, reader)
	_ = r.System.TrySend(e.Sender, reply) // if the reply is lost, the sender repeats the batch
	return true
}

// answer passes a batch from the node at the given address to its session, and returns the reply. The batch's header is in sends, and
// reader yields its messages.
func (r *Receiver) answer(from string, sends *clusterpb.Sends, reader *wire.Reader) *clusterpb.SendsReply {
	s := r.find(from, sends.GetSession())
	if s == nil {
		return &clusterpb.SendsReply{Outcome: clusterpb.SendsReply_UNKNOWN_SESSION}
	}
	arrivals := func(yield func(string, arrival) bool) {
		for reader.Next() {
			m, err := reader.Message()
			if !yield(m.To, arrival{m, err}) {
				return
			}
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	h := batchHandler{Receiver: r, from: from, overdrawn: sends.GetOverdrawn(), senderExcluded: r.Roster.Excludes(sends.GetMember())}
	ack, ok := s.Receive(window.Header{Number: sends.GetNumber(), OldestUnacked: sends.GetFloor()}, arrivals, h.take)
	if !ok {
		return &clusterpb.SendsReply{Outcome: clusterpb.SendsReply_OUT_OF_ORDER}
	}
	return encodeAck(r.Remote.Types(), ack)
}

// A batchHandler queues the messages of one batch.
type batchHandler struct {
	*Receiver
	from           string   // the sender's address
	senderExcluded bool     // the view lacks the sending member, which has been removed or has only just joined
	overdrawn      []string // the targets whose limits the batch may exceed
	lastAccepted   string   // the latest target that has passed the checks, which its further messages skip
}

// take queues a message for window.Session.Receive. It returns nil, one of the window's refusals, or a permanent error, which rejects
// the message.
func (h *batchHandler) take(a arrival) error {
	if h.closed.Load() {
		return window.ErrElsewhere
	}

	err := h.queue(a)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, actor.ErrPermanent):
		h.Remote.Internal(hooks.Key{}).CountRejected(a.Message, err)
		return err
	case errors.Is(err, actor.ErrMailboxFull):
		return window.ErrFull
	}
	return window.ErrElsewhere
}

// queue checks that the message's grain belongs on this member, and puts the message in that grain's mailbox or buffer.
func (h *batchHandler) queue(a arrival) error {
	if a.err != nil {
		return a.err
	}
	grain, forwarded := strings.CutPrefix(a.To, forwardedPrefix)
	if h.senderExcluded && !forwarded && isPublication(a.Envelope) {
		return window.ErrElsewhere // the topic may have published newer messages from another member; see publication.go
	}

	if a.To != h.lastAccepted {
		id, ok := activation.ParseGrain(grain)
		if !ok {
			return wire.Fault(wire.ErrMalformed, "%.100q is not the ID of a virtual actor", a.To)
		}
		if !h.Accepts(id, forwarded) {
			return window.ErrElsewhere
		}
		if !forwarded && h.Table.NeedsStart(id) {
			return window.ErrElsewhere // this makes the sender look the grain up, which starts it
		}
		h.lastAccepted = a.To
	}

	a.To = grain
	if wire.IsStop(a.Envelope.Message) { // the transport checks whether the sender may stop actors
		return h.Remote.Internal(hooks.Key{}).Receive(h.from, a.Message)
	}
	if slices.Contains(h.overdrawn, grain) {
		return h.Table.Buffer.AcceptPromised(grain, a.Envelope) // ignores the limits
	}
	return h.Table.Buffer.Accept(grain, a.Envelope)
}
