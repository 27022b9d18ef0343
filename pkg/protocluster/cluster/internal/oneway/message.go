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

// A Message is an encoded one-way message on its way into the window. Package cluster gets it there in one of two ways:
//
//   - Most callers use [Sender.Send], which encodes the message, waits for room, and adds it.
//   - A handler of a grain with state must send nothing before its changes are saved, and nothing may block after the save. So the
//     handler calls [Sender.Pack] to encode and [Sender.Reserve] to wait, and the save is followed by [Sender.Add].
type Message struct {
	encoded *wire.EncodedMessage
	origin  *identity           // the grain that has sent the message, if its move must wait for the confirmation; otherwise nil
	request window.Request[key] // the room that the message needs

	reserveOnly bool // set by Reserve: finding room doesn't add the message, which is left to Sender.Add
}

var errNoRoom = &actor.RejectedError{Reason: fmt.Errorf("%w: its host has yet to take the earlier one-way messages; send fewer",
	actor.ErrOverloaded)}

// Pack encodes e for the grain id, whose probable PID is to. The address of that PID is empty if the host is unknown. If ctx belongs to
// a grain, that grain is the origin of e; see [Sender.AwaitOrigin].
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
	return Message{encoded: p, origin: originOf(activation.Of(ctx), k, e), request: request}, nil
}

// Size returns the size of m in bytes.
func (m *Message) Size() int { return m.request.Size }

// Send encodes e like Pack, waits for room, and adds the message to the window. If ctx is done or the deadline until passes before there
// is room, it returns an error that matches [actor.ErrOverloaded]. A zero deadline means none.
func (s *Sender) Send(ctx context.Context, until time.Time, id identity, to *actor.PID, e actor.Envelope) error {
	return s.send(ctx, until, key{id: id}, to, e)
}

// Forward implements [activation.Forwarder]. It is like Send, for a message that the grain has left behind when it moved away.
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
// meanwhile. Instead, Add ignores the limits, and each handler counts its own reservations: unsaved is the size of the messages for the
// same grain that it has reserved but not yet added.
func (s *Sender) Reserve(ctx context.Context, until time.Time, m *Message, unsaved int) error {
	m.reserveOnly = true
	m.request.Unsaved = unsaved
	return s.admit(ctx, until, m)
}

// HasRoom reports whether Reserve would find room for m at once, and unsaved is below half of a queue's limit. Reserve counts no more
// than that half, so a caller that can get its unsaved messages saved first should do so when HasRoom returns false.
func (s *Sender) HasRoom(m *Message, unsaved int) bool {
	request := m.request
	request.Unsaved = unsaved
	s.mu.Lock()
	defer s.mu.Unlock()
	return unsaved < maxQueue/2 && s.window.HasRoom(request)
}

// Add adds m to the window, whether or not there is room. It fails only if the sender has stopped.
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
	waiting := *m // onRoom captures a copy, so that m doesn't escape to the heap in the calls that never wait
	var enterErr error
	onRoom := func() { // runs with s.mu held
		enterErr = s.enter(&waiting)
		endWait()
	}
	w := &window.Waiter[key]{Request: m.request, Admit: onRoom}
	s.window.Wait(w)
	s.mu.Unlock()

	waitErr := s.awaitOverdraft(ctx, until, m.request)

	s.mu.Lock()
	defer s.mu.Unlock()
	wasWaiting := s.window.Cancel(w)
	if !wasWaiting {
		return enterErr // onRoom has run, so it doesn't matter how the wait ended
	}
	s.window.Wake() // the waiter behind w may fit
	if waitErr != nil {
		return waitErr
	}
	m.request.Overdraft = true
	return s.enter(m)
}

// awaitOverdraft blocks until ctx is done or the deadline until passes, and then returns errNoRoom. If the caller blocks a grain, it keeps
// asking for an overdraft meanwhile, and returns nil as soon as it gets one, or else ErrCycleGrows if it is told to give up.
func (s *Sender) awaitOverdraft(ctx context.Context, until time.Time, request window.Request[key]) error {
	ctx, cancel := timers.Bound(ctx, until)
	defer cancel()
	resume := s.System.Internal(hooks.Key{}).Yield(ctx) // other actors may use a handler's worker meanwhile
	defer resume()

	from, blocksGrain := BlockedGrain(ctx, request.Grain.id)
	if !blocksGrain {
		<-ctx.Done()
		return errNoRoom
	}

	defer s.EndWait(from)
	began := time.Now()
	for checks := 0; pause(ctx, checks, s.fullPause()); checks++ {
		overdraws, err := s.Overdraw(ctx, from, request.Grain.id, request.Size, began)
		if overdraws || err != nil {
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

// add adds m to the window, and makes sure that a goroutine will send it, or find it a host. s.mu must be held, and s not stopped.
func (s *Sender) add(m *Message) {
	k := m.request.Grain
	opened, host := s.window.Add(m.request, m.encoded)
	if opened {
		s.filter.add(k.id, 1)
	}
	if m.origin != nil {
		s.origins.add(*m.origin, k, s.window.Seq())
	}

	if host != "" {
		s.wakeHostSender(host)
	} else if opened { // an older unrouted queue is already being routed
		s.startRouting(window.Unrouted[key]{Grain: k, Refusal: window.ErrElsewhere})
	}
}
