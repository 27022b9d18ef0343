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

// ReceiverID is the actor ID to which batches are sent. It is part of the wire protocol.
const ReceiverID = roster.EndpointName + "/sends"

// A member forgets a session only if it has been unused for forgetAfter, and keptSessions others have been used since. A sender closes
// an idle one much sooner, so only a sender that was cut off for this long can miss its session.
const (
	forgetAfter  = 10 * time.Minute
	keptSessions = 1024
)

// A Receiver queues and confirms the one-way messages that other nodes send to a member. It is safe for concurrent use.
type Receiver struct {
	System *actor.System
	Remote *remote.Remote
	Roster *roster.Roster
	Table  *activation.Table
	// Accepts reports whether id belongs on this member, so that it should queue a message for it. It does not block.
	Accepts func(id identity, forwarded bool) bool

	closed atomic.Bool // it takes no more messages, and opens no sessions; set with mu held

	mu       sync.Mutex
	receipts map[uint64]keptReceipt // of other members, by session
	sessions map[string]*session    // by the sender's address
	swept    time.Time
}

type session struct {
	id   uint64
	used time.Time // guarded by Receiver.mu

	mu sync.Mutex // held while a batch is judged, because its repeat can arrive on another connection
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

	s := &session{id: rand.Uint64() | 1, used: now} // random, so that no other process at this address recognizes it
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

// Receive answers a batch that was sent to [ReceiverID]. It does not block, and returns false for any other message.
func (r *Receiver) Receive(id string, e actor.Envelope) bool {
	sends, ok := e.Message.(*clusterpb.Sends)
	if !ok || id != ReceiverID || e.Sender == nil {
		return false
	}
	reader := wire.NewReader(r.Remote.Types(), e.Sender.Address)
	if reader.Read(sends.GetBatch()) != nil {
		return false
	}
	_ = r.System.TrySend(e.Sender, r.answer(e.Sender.Address, sends, reader)) // if the reply is lost, the sender repeats the batch
	return true
}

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
	in := batchHandler{Receiver: r, from: from, overdrawn: sends.GetOverdrawn(), removed: r.Roster.Excludes(sends.GetMember())}
	verdict, ok := s.Receive(window.Header{Number: sends.GetNumber(), OldestUnacked: sends.GetFloor()}, arrivals, in.take)
	if !ok {
		return &clusterpb.SendsReply{Outcome: clusterpb.SendsReply_OUT_OF_ORDER}
	}
	return encodeAck(r.Remote.Types(), verdict)
}

// batchHandler queues the messages of one batch.
type batchHandler struct {
	*Receiver
	from      string
	removed   bool     // the sender has lost its topics, or has only just joined
	overdrawn []string // the targets whose limits it may exceed
	admitted  string   // the target of the previous message, if Takes has allowed it
}

// take queues a message. It returns nil, one of the window's refusals, or a permanent error.
func (in *batchHandler) take(a arrival) error {
	if in.closed.Load() {
		return window.ErrElsewhere
	}

	err := in.queue(a)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, actor.ErrPermanent):
		in.Remote.Internal(hooks.Key{}).CountRejected(a.Message, err)
		return err
	case errors.Is(err, actor.ErrMailboxFull):
		return window.ErrFull
	}
	return window.ErrElsewhere
}

func (in *batchHandler) queue(a arrival) error {
	if a.err != nil {
		return a.err
	}
	grain, forwarded := strings.CutPrefix(a.To, forwardedPrefix)
	if in.removed && !forwarded && isPublication(a.Envelope) {
		return window.ErrElsewhere
	}
	if a.To != in.admitted {
		id, ok := activation.ParseGrain(grain)
		if !ok {
			return wire.Fault(wire.ErrMalformed, "%.100q is not the ID of a virtual actor", a.To)
		}
		if !in.Accepts(id, forwarded) || !forwarded && in.Table.NeedsStart(id) { // the sender then looks it up, which starts it
			return window.ErrElsewhere
		}
		in.admitted = a.To
	}

	a.To = grain
	if wire.IsStop(a.Envelope.Message) {
		return in.Remote.Internal(hooks.Key{}).Receive(in.from, a.Message)
	}
	if slices.Contains(in.overdrawn, grain) {
		return in.Table.Buffer.AcceptPromised(grain, a.Envelope)
	}
	return in.Table.Buffer.Accept(grain, a.Envelope)
}
