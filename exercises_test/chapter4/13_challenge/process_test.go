package challenge_test

import (
	"encoding"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"time"

	challenge "github.com/protocluster/workshop/chapters/chapter4/13_challenge"
)

// A process is one life of a member. It implements [challenge.Env].
type process struct {
	world  *world
	index  int
	member *challenge.Member
	random *rand.Rand
	missed []func() // callbacks that became due during its pause

	awaited []fault // faults that are waiting for their cue

	born, origin time.Duration // its clock showed origin at born
	rate         time.Duration // of its clock, in thousandths

	timers     int // set and not yet run
	unanswered int // requests to the register
}

func (p *process) Self() string         { return members[p.index] }
func (p *process) Members() []string    { return slices.Clone(members) }
func (p *process) Identities() []string { return slices.Clone(identities) }
func (p *process) Rand() *rand.Rand     { return p.random }
func (p *process) Now() time.Duration   { return p.origin + (p.world.now-p.born)*p.rate/1000 }

func (p *process) After(d time.Duration, f func()) {
	if !p.may("After") {
		return
	}
	p.timers++
	p.when(p.Now()+min(max(d, 0), forever), func() { p.timers--; f() })
}

// when runs f once the clock shows a time. If the clock speeds up in the meantime, f runs a little late.
func (p *process) when(due time.Duration, f func()) {
	p.world.at(p.world.now+((due-p.Now())*1000+p.rate-1)/p.rate, func() {
		if p.Now() >= due {
			p.do(f)
		} else if p.rate > 0 {
			p.when(due, f)
		}
	})
}

func (p *process) setRate(rate time.Duration) { p.origin, p.born, p.rate = p.Now(), p.world.now, rate }

func (p *process) Send(to string, m challenge.Message) {
	w, i := p.world, slices.Index(members, to)
	if i < 0 {
		w.fail(fmt.Errorf("%s sent a message to %q, but the members are %v", p.Self(), to, members))
	}
	if !p.may("Send") {
		return
	}
	text := encode(w, m)
	w.transmit(p.Self(), to, brief(text), true, func(handled func()) {
		receiver := w.processes[i]
		receiver.do(func() {
			handled()
			receiver.member.Receive(p.Self(), decode[challenge.Message](w, text))
		})
	})
}

func (p *process) Read(done func(challenge.Record)) {
	if p.may("Read") {
		p.request("read", func() (string, bool) { return "", false }, func(r challenge.Record, _ bool) { done(r) })
	}
}

func (p *process) CompareAndSwap(version uint64, v challenge.Value, done func(challenge.Record, bool)) {
	if !p.may("CompareAndSwap") {
		return
	}
	w, text := p.world, encode(p.world, v)
	p.request(fmt.Sprintf("swap v%d for %s", version, brief(text)), func() (string, bool) {
		if w.version != version {
			return "not swapped: ", false
		}
		w.version, w.value = version+1, text
		return "swapped: ", true
	}, done)
}

// request calls apply at the register, and done with the reply.
func (p *process) request(text string, apply func() (outcome string, swapped bool), done func(challenge.Record, bool)) {
	w := p.world
	p.unanswered++
	w.transmit(p.Self(), register, text, false, func(handled func()) {
		handled()
		outcome, swapped := apply()
		version, value := w.version, w.value
		w.transmit(register, p.Self(), fmt.Sprintf("%sv%d %s", outcome, version, brief(value)), false, func(handled func()) {
			p.do(func() {
				handled()
				p.unanswered--
				done(challenge.Record{Version: version, Value: decode[challenge.Value](w, value)}, swapped)
			})
		})
	})
}

// may reports whether the member may call a method of Env that has an effect.
func (p *process) may(method string) bool {
	w := p.world
	if w.events++; w.events > maxEvents {
		w.fail(fmt.Errorf("the members used over %d timers, messages and requests in %v; is one in a loop?", maxEvents, rounded(w.now)))
	}
	if w.acting != p {
		w.fail(fmt.Errorf("the Env of %s got a call of %s from Serves, from a goroutine or from another member", p.Self(), method))
	}
	return w.err == nil
}

// do runs the member's code now, after its pause, or never if it has crashed.
func (p *process) do(f func()) {
	switch w := p.world; {
	case w.processes[p.index] != p:
	case w.suffers(p.Self(), pause):
		p.missed = append(p.missed, f)
	default:
		w.acting = p
		f()
		w.acting = nil
	}
}

// resume runs what the member missed, in any order.
func (p *process) resume() {
	missed := p.missed
	p.missed = nil
	if r := p.world.random(uint64(p.world.now)); p.member != nil && r.IntN(2) == 0 {
		r.Shuffle(len(missed), func(i, j int) { missed[i], missed[j] = missed[j], missed[i] })
	}
	for _, f := range missed {
		p.world.at(p.world.now, func() { p.do(f) })
	}
}

func encode[T challenge.Message | challenge.Value](w *world, v T) string {
	text, err := json.Marshal(v)
	w.fail(err)
	return string(text)
}

func decode[T challenge.Message | challenge.Value](w *world, text string) (v T) {
	w.fail(json.Unmarshal([]byte(text), &v))
	return v
}

// brief returns JSON as a label for the trace.
func brief(text string) string { return strings.ReplaceAll(text, `"`, "") }

// copyable returns an error if JSON would silently drop a part of a value of type t.
func copyable(t reflect.Type, seen map[reflect.Type]bool) error {
	custom := t.Implements(reflect.TypeFor[json.Marshaler]()) || t.Implements(reflect.TypeFor[encoding.TextMarshaler]())
	if seen[t] || custom {
		return nil
	}
	seen[t] = true
	switch t.Kind() { //nolint:exhaustive // the other kinds have no parts
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return copyable(t.Elem(), seen)
	case reflect.Interface:
		return fmt.Errorf("a field of type %v can't be copied as JSON; give it a concrete type", t)
	case reflect.Struct:
		for f := range t.Fields() {
			if embedded := f.Anonymous && f.Type.Kind() == reflect.Struct; !f.IsExported() && !embedded {
				return fmt.Errorf("%s.%s is not exported, so it would be lost on the network", t.Name(), f.Name)
			}
			if err := copyable(f.Type, seen); err != nil {
				return err
			}
		}
	}
	return nil
}
