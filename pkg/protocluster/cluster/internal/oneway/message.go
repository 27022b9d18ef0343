package oneway

import (
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/window"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

var errNoRoom = &actor.RejectedError{Reason: fmt.Errorf("%w: its host has yet to take the earlier one-way messages; send fewer",
	actor.ErrOverloaded)}

// A Message is an encoded one-way message on its way into the window.
type Message struct {
	parcel *wire.Parcel
	author *identity // nil unless a move must wait for it
	claim  window.Claim[key]

	// Sender.mu guards these.
	fit      window.Fit
	reserves bool // once it has room, it waits for a call of Sender.Add
}

// Pack encodes e for id, which is probably at to. The address of to may be empty. If ctx belongs to a grain, that grain is the
// author of e; see [Sender.AwaitAuthor].
func (s *Sender) Pack(ctx context.Context, id identity, to *actor.PID, e actor.Envelope) (Message, error) {
	return s.pack(ctx, key{id: id}, to, e)
}

func (s *Sender) pack(ctx context.Context, k key, to *actor.PID, e actor.Envelope) (Message, error) {
	p, err := s.Remote.Internal(bridge.Key{}).Pack(to, e)
	if err != nil {
		return Message{}, err
	}
	p.Term = termOf(ctx, e)

	from := activation.Of(ctx)
	claim := window.Claim[key]{Grain: k, Size: p.Size() + grains.MessageCost, InCycle: from != nil && from.InCycle(),
		To: window.Destination{Kind: k.id.Kind, Host: to.Address, Forwarded: k.forwarded}}
	return Message{parcel: p, author: authorOf(from, k, e), claim: claim}, nil
}

// Size returns the size of m in bytes.
func (m *Message) Size() int { return m.claim.Size }

// Send is like Pack, and then accepts e. If there is no room, it waits until ctx is done or until passes, unless that is zero, and then
// returns an error that matches [actor.ErrOverloaded].
func (s *Sender) Send(ctx context.Context, until time.Time, id identity, to *actor.PID, e actor.Envelope) error {
	return s.send(ctx, until, key{id: id}, to, e)
}

// Forward implements [activation.Forwarder].
func (s *Sender) Forward(ctx context.Context, id identity, to *actor.PID, e actor.Envelope) error {
	return s.send(ctx, time.Time{}, key{id, true}, to, e)
}

func (s *Sender) send(ctx context.Context, until time.Time, k key, to *actor.PID, e actor.Envelope) error {
	m, err := s.pack(ctx, k, to, e)
	if err != nil {
		return err
	}
	return s.admit(ctx, until, &m)
}

// Reserve waits for room like Send, and only promises to accept m in [Sender.Add]. The argument unsaved is the size of the caller's
// other such messages for the same grain.
func (s *Sender) Reserve(ctx context.Context, until time.Time, m *Message, unsaved int) error {
	m.reserves, m.claim.Unsaved = true, unsaved
	return s.admit(ctx, until, m)
}

// HasRoom reports whether Reserve would find ordinary room at once, even if it counted all of unsaved.
func (s *Sender) HasRoom(m *Message, unsaved int) bool {
	claim := m.claim
	claim.Unsaved = unsaved
	s.mu.Lock()
	defer s.mu.Unlock()
	return unsaved < maxQueue/2 && s.window.Fit(claim) == window.InRoom
}

// Add accepts m, whether or not there is room. It fails only if the sender has stopped.
func (s *Sender) Add(m *Message) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped {
		return errStopped
	}
	s.add(m)
	return nil
}

// admit adds or reserves m once there is room.
func (s *Sender) admit(ctx context.Context, until time.Time, m *Message) error {
	s.mu.Lock()
	fit := s.window.Fit(m.claim)
	if fit != window.NoRoom || s.stopped {
		defer s.mu.Unlock()
		return s.enter(m, fit)
	}
	if _, _, expired := timers.EffectiveDeadline(ctx, until); expired != nil {
		s.mu.Unlock()
		return errNoRoom
	}

	ctx, endWait := context.WithCancel(ctx)
	defer endWait()
	waiting := *m // so that m stays on the stack of a sender that doesn't wait
	var entered error
	w := &window.Waiter[key]{Claim: m.claim, Admit: func(fit window.Fit) {
		entered = s.enter(&waiting, fit)
		endWait()
	}}
	s.window.Wait(w)
	s.mu.Unlock()

	err := s.waitForRoom(ctx, until, w)

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.window.Cancel(w) {
		s.window.Wake()
		return err
	}
	*m = waiting
	return entered
}

// waitForRoom waits until ctx is done or until passes, and returns the error for w in case it is still waiting then. Meanwhile, a
// handler looks for a cycle, and other actors may use its worker.
func (s *Sender) waitForRoom(ctx context.Context, until time.Time, w *window.Waiter[key]) error {
	ctx, cancel := timers.Bound(ctx, until)
	defer cancel()
	defer s.System.Internal(bridge.Key{}).Yield(ctx)()

	from := activation.Of(ctx)
	if from == nil {
		<-ctx.Done()
		return errNoRoom
	}

	defer s.EndWait(from)
	for checks := 0; pause(ctx, checks, maxPause); checks++ {
		if err := s.NoteWait(ctx, from, w.Grain.id); err != nil {
			return err
		}
		if from.InCycle() && !w.InCycle {
			s.joinCycle(w)
		}
	}
	return errNoRoom
}

// joinCycle lets w use the reserve of its grain.
func (s *Sender) joinCycle(w *window.Waiter[key]) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.window.Cancel(w) {
		w.InCycle = true
		s.window.Wait(w)
		s.window.Wake()
	}
}

// enter adds or reserves m, which has room. s.mu must be held.
func (s *Sender) enter(m *Message, fit window.Fit) error {
	m.fit = fit
	if s.stopped {
		return errStopped
	}
	if !m.reserves {
		s.add(m)
	}
	return nil
}

// add adds m to the window. s.mu must be held, and s not stopped.
func (s *Sender) add(m *Message) {
	k := m.claim.Grain
	opened, host := s.window.Add(m.claim, m.fit, m.parcel)
	if opened {
		s.filter.add(k.id, 1)
	}
	if m.author != nil {
		s.authors.add(*m.author, k, s.window.Mark())
	}

	if host != "" {
		s.wakeChannel(host)
	} else if opened {
		s.adopt(window.Stray[key]{Grain: k, Refusal: window.ErrElsewhere})
	}
}
