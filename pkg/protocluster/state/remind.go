package state

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
)

// Reminder is a message that a virtual actor of a kind with Keep or KeepJournal sends to
// itself in the future, by Remind. It comes although the actor was not active, its member
// has died, or the whole cluster was off meanwhile.
//
// It comes at least once: again, with the same ID, unless the handler returned and what it
// changed was saved. A handler that responds with an error, or panics, gets it again, first
// after a second and then less and less often, up to once a minute.
type Reminder struct {
	// Name tells apart the reminders of one identity. A later one replaces an earlier one
	// of the same name.
	Name string
	// At is when it is due, to the millisecond; the zero time means now. If that is less than
	// two seconds away it comes up to a second later, and later yet while nobody looks after
	// reminders.
	At time.Time
	// Every has it come again after each such time, a second at least, until Forget; 0
	// means once.
	Every time.Duration
	// EachMissed has it come for each time that was missed, one after another. Otherwise
	// it comes once for all of them.
	EachMissed bool
	// ID is the same when the same reminder for the same time comes again. Remind does not
	// look at it.
	ID string
}

// Remind has the virtual actor whose handler got ctx be sent a *Reminder. It is saved
// together with what the handler changes, before the reply leaves. What cannot be kept is
// told to who asked, whatever the handler replies.
//
// The members that host the kind that Reminders returns see to it.
func Remind(ctx context.Context, r Reminder) {
	g := of(ctx)
	if g == nil {
		logMisuse(ctx, "keeps no reminders; give it the option state.Keep")
		return
	}
	if err := r.validate(); err != nil {
		g.reject(err)
		return
	}
	if !slices.ContainsFunc(g.node.View().Members, func(m cluster.Member) bool { return m.Hosts(schedulerKind) }) {
		g.warnOnce("state: no member looks after reminders, so none comes; add the kind that state.Reminders returns to the members")
	}
	at := r.At
	if at.IsZero() {
		at = time.Now()
	}
	at = at.Truncate(time.Millisecond)
	g.plan(Appointment{ID: g.id, Name: r.Name, Serial: rand.Uint64N(1 << 63), Slot: slotOf(g.id), At: at, Wake: at,
		Every: r.Every.Truncate(time.Millisecond), Each: r.EachMissed})
}

// Forget takes the reminder of that name back, if there is one. One that is due within two
// seconds may still come if the virtual actor is activated anew before that.
func Forget(ctx context.Context, name string) {
	g := of(ctx)
	if g == nil {
		logMisuse(ctx, "keeps no reminders; give it the option state.Keep")
		return
	}
	g.plan(Appointment{ID: g.id, Name: name})
}

func (r Reminder) validate() error {
	switch year := r.At.Year(); {
	case len(r.Name) > maxNameBytes || !utf8.ValidString(r.Name) || strings.ContainsRune(r.Name, 0):
		return fmt.Errorf("a reminder is called %.50q; use valid UTF-8 without zeros, and at most %d bytes", r.Name, maxNameBytes)
	case r.Every < 0 || 0 < r.Every && r.Every < time.Second:
		return fmt.Errorf("reminder %q is to come every %v; a second is the least, and a timer does the rest", r.Name, r.Every)
	case !r.At.IsZero() && (year < 1970 || year > 9999):
		return fmt.Errorf("reminder %q is for the year %d; use one from 1970 to 9999", r.Name, year)
	}
	return nil
}

// plan notes what is to be saved of a reminder; the last one of a name counts.
func (g *activation) plan(a Appointment) {
	g.reminders = append(slices.DeleteFunc(g.reminders, func(b Appointment) bool { return a.Name == b.Name }), a)
}

// slots is into how many parts the reminders are divided. It is stored with each, and
// stays.
const slots = 32

func slotOf(id cluster.Identity) int {
	h := fnv.New32a()
	_, _ = h.Write([]byte(id.String())) // it returns no error
	return int(h.Sum32() % slots)
}

// idOf is the ID of a reminder for one of its times.
func idOf(serial uint64, at time.Time) string { return fmt.Sprintf("%x-%x", serial, at.UnixMilli()) }

// planned is the reminder of a name that an activation has saved, with serial 0 if that was
// to forget it.
type planned struct {
	serial uint64
	at     time.Time
}

// remember notes what was saved: whoever looks after reminders may not know of it yet, and
// send the one before.
func (g *activation) remember(reminders []Appointment) {
	if len(reminders) == 0 {
		return
	}
	now := time.Now()
	maps.DeleteFunc(g.planned, func(_ string, p planned) bool { return now.Sub(p.at) > lookahead+deliveryTimeout })
	if g.planned == nil {
		g.planned = make(map[string]planned)
	}
	for _, a := range reminders {
		g.planned[a.Name] = planned{a.Serial, now}
	}
}

// outdated reports whether a reminder was replaced or taken back, as far as this activation
// knows.
func (g *activation) outdated(m *statepb.Reminder) bool {
	p, ok := g.planned[m.GetName()]
	return ok && !strings.HasPrefix(m.GetId(), fmt.Sprintf("%x-", p.serial))
}

// arrival is the last reminder of a name that has come, and was saved.
type arrival struct {
	id string
	at time.Time
}

// arrived notes one that has come: whoever looks after reminders may have given up before
// that, and send it again.
func (g *activation) arrived(m *statepb.Reminder) {
	now := time.Now()
	maps.DeleteFunc(g.came, func(_ string, a arrival) bool { return now.Sub(a.at) > 2*maxRetryDelay })
	if g.came == nil {
		g.came = make(map[string]arrival)
	}
	g.came[m.GetName()] = arrival{m.GetId(), now}
}

// answered reports whether the message at hand, which asker has sent, has a reply, and
// whether that says that all went well.
func (g *activation) answered(caller *actor.PID) (yes, well bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, a := range g.held { // some may go to others, who have waited for this
		if a.caller.Equal(caller) {
			return true, a.well
		}
	}
	return false, false
}

// remind hands a reminder to the actor, and says that it has come.
func (g *activation) remind(ctx actor.Context, m *statepb.Reminder, next actor.ReceiveFunc) {
	if g.outdated(m) {
		ctx.Respond(errOutdated) // not that it has come: another activation may have made it since
		return
	}
	if a, ok := g.came[m.GetName()]; ok && a.id == m.GetId() {
		ctx.Respond(&statepb.Done{})
		return
	}
	came := false
	ctx = ctx.WithMessage(&Reminder{Name: m.GetName(), ID: m.GetId(), At: time.UnixMilli(m.GetDueMs()),
		Every: time.Duration(m.GetEveryMs()) * time.Millisecond, EachMissed: m.GetEach()})
	g.handle(ctx, func(ctx actor.Context) {
		next(ctx)
		answered, well := g.answered(ctx.Sender())
		if !answered {
			ctx.Respond(&statepb.Done{})
		}
		came = well || !answered
	})
	if came && g.failure == nil {
		g.arrived(m)
	}
}

var (
	errNoSlot   = errors.New("state: no such part of the reminders; they are for the library alone")
	errOutdated = errors.New("state: it was replaced or taken back; it comes again only if it is still stored")
)
