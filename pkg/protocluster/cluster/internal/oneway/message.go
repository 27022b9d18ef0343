package oneway

import (
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/window"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

var errNoRoom = &actor.RejectedError{Reason: fmt.Errorf("%w: its host has yet to take the earlier one-way messages; send fewer",
	actor.ErrOverloaded)}

// A Message is an encoded one-way message on its way into the window.
type Message struct {
	parcel  *wire.EncodedMessage
	origin  *identity // nil unless a move must wait for it
	request window.Request[key]

	reserveOnly bool // Reserve has set it: finding room doesn't add the message, which is left to Sender.Add
}

// Pack encodes e for id, which is probably at to. The address of to may be empty. If ctx belongs to a grain, that grain is the
// author of e; see [Sender.AwaitOrigin].
func (s *Sender) Pack(ctx context.Context, id identity, to *actor.PID, e actor.Envelope) (Message, error) {
	return s.pack(ctx, key{id: id}, to, e)
}

func (s *Sender) pack(ctx context.Context, k key, to *actor.PID, e actor.Envelope) (Message, error) {
	p, err := s.Remote.Internal(hooks.Key{}).Pack(to, e)
	if err != nil {
		return Message{}, err
	}
	p.Term = termOf(ctx, e)

	request := window.Request[key]{Grain: k, Size: p.Size() + grains.MessageCost,
		To: window.Destination{Kind: k.id.Kind, Host: to.Address, Forwarded: k.forwarded}}
	return Message{parcel: p, origin: originOf(activation.Of(ctx), k, e), request: request}, nil
}

// Size returns the size of m in bytes.
func (m *Message) Size() int { return m.request.Size }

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

// Reserve waits for room like Send, but leaves it to a later [Sender.Add] to put m in the window. The window sets no room aside
// meanwhile. Instead, Add ignores the limits, and the caller counts what it has reserved: unsaved is the size of its other such
// messages for the same grain.
func (s *Sender) Reserve(ctx context.Context, until time.Time, m *Message, unsaved int) error {
	m.reserveOnly, m.request.Unsaved = true, unsaved
	return s.admit(ctx, until, m)
}

// HasRoom reports whether Reserve would find room at once, even if it counted all of unsaved.
func (s *Sender) HasRoom(m *Message, unsaved int) bool {
	request := m.request
	request.Unsaved = unsaved
	s.mu.Lock()
	defer s.mu.Unlock()
	return unsaved < maxQueue/2 && s.window.HasRoom(request)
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

// admit calls enter for m once there is room. If it has to wait, the wait ends in one of three ways:
//
//   - Room appears, and the window calls onRoom, which enters the message and wakes this goroutine.
//   - The caller gets an overdraft, and enters the message although there is no room.
//   - The wait fails, as when its time runs out.
func (s *Sender) admit(ctx context.Context, until time.Time, m *Message) error {
	s.mu.Lock()
	if s.window.HasRoom(m.request) || s.stopped {
		defer s.mu.Unlock()
		return s.enter(m)
	}
	if _, _, expired := timers.EffectiveDeadline(ctx, until); expired != nil {
		s.mu.Unlock()
		return errNoRoom
	}

	ctx, endWait := context.WithCancel(ctx)
	defer endWait()
	waiting := *m // so that m stays on the stack of a sender that doesn't wait
	var enterErr error
	onRoom := func() { // runs with s.mu held
		enterErr = s.enter(&waiting)
		endWait()
	}
	w := &window.Waiter[key]{Request: m.request, Admit: onRoom}
	s.window.Wait(w)
	s.mu.Unlock()

	noOverdraft := s.awaitOverdraft(ctx, until, m.request)

	s.mu.Lock()
	defer s.mu.Unlock()
	if wasAdmitted := !s.window.Cancel(w); wasAdmitted {
		return enterErr // onRoom has run, so it doesn't matter how the wait ended
	}
	s.window.Wake()
	if noOverdraft != nil {
		return noOverdraft
	}
	m.request.Overdraft = true
	return s.enter(m)
}

// awaitOverdraft returns nil as soon as the caller, which must then be a handler, gets an overdraft. Otherwise it waits until ctx is
// done or until passes, and returns the error for a message that still has no room. Other actors may use a handler's worker meanwhile.
func (s *Sender) awaitOverdraft(ctx context.Context, until time.Time, request window.Request[key]) error {
	ctx, cancel := timers.Bound(ctx, until)
	defer cancel()
	defer s.System.Internal(hooks.Key{}).Yield(ctx)()

	from := activation.Of(ctx)
	if from == nil {
		<-ctx.Done()
		return errNoRoom
	}

	defer s.EndWait(from.ID)
	began := time.Now()
	for checks := 0; pause(ctx, checks, s.fullPause()); checks++ {
		if overdraws, err := s.Overdraw(ctx, from.ID, request.Grain.id, request.Size, began); overdraws || err != nil {
			return err
		}
	}
	return errNoRoom
}

// enter adds m, which has room or an overdraft, unless it is only being reserved. s.mu must be held.
func (s *Sender) enter(m *Message) error {
	if s.stopped {
		return errStopped
	}
	if !m.reserveOnly {
		s.add(m)
	}
	return nil
}

// add adds m to the window. s.mu must be held, and s not stopped.
func (s *Sender) add(m *Message) {
	k := m.request.Grain
	opened, host := s.window.Add(m.request, m.parcel)
	if opened {
		s.filter.add(k.id, 1)
	}
	if m.origin != nil {
		s.origins.add(*m.origin, k, s.window.Seq())
	}

	if host != "" {
		s.wakeHostSender(host)
	} else if opened {
		s.startRouting(window.Unrouted[key]{Grain: k, Refusal: window.ErrElsewhere})
	}
}
