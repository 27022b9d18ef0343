package actor_test

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
)

// received returns receiver middleware that records and tags each message.
func (j *journal) received(name string) func(actor.ReceiveFunc) actor.ReceiveFunc {
	return func(next actor.ReceiveFunc) actor.ReceiveFunc {
		return func(ctx actor.Context) {
			if m, ok := ctx.Message().(string); ok {
				j.add("%s in", name)
				defer j.add("%s out", name)
				ctx = ctx.WithMessage(m + "-" + name)
			}
			next(ctx)
		}
	}
}

func (j *journal) sent(name string) func(actor.SendFunc) actor.SendFunc {
	return func(next actor.SendFunc) actor.SendFunc {
		return func(from actor.Context, to *actor.PID, e actor.Envelope) {
			j.add("%s sends", name)
			if m, ok := e.Message.(string); ok {
				e.Message = m + "-" + name
			}
			next(from, to, e)
		}
	}
}

func TestReceiverMiddleware(t *testing.T) {
	bubble(t, func(t *testing.T, s *actor.System) {
		var j journal
		pid := s.Spawn(j.puppet("it", actor.WithReceiverMiddleware(j.received("a"), j.received("b")), actor.WithReceiverMiddleware(j.received("c"))))
		s.Send(pid, "m")
		j.check(t, "it: Started, a in, b in, c in, it: m-a-b-c, c out, b out, a out")
	})
}

func TestSenderMiddleware(t *testing.T) {
	bubble(t, func(t *testing.T, s *actor.System) {
		var j journal
		other := s.Spawn(j.puppet("other"))
		pid := s.Spawn(j.puppet("it", actor.WithSenderMiddleware(j.sent("a"), j.sent("b"))))
		j.take()
		s.Send(pid, do(func(ctx actor.Context) { ctx.Send(other, "m") }))
		j.check(t, "a sends, b sends, other: m-a-b")
		s.Send(pid, do(func(ctx actor.Context) { ctx.Poison(other) }))
		j.check(t, "a sends, b sends, other: Stopping, other: Stopped")
		if v, err := within[string](t, s, pid, func(actor.Context) any { return "reply" }); v != "reply-a-b" || err != nil {
			t.Errorf("Ask = %v, %v, want reply-a-b", v, err)
		}
		pid = s.Spawn(j.puppet("it", actor.WithSenderMiddleware(j.sent("a")), actor.Internal(hooks.Key{}).WithOuterSenderMiddleware(j.sent("b"), j.sent("c"))))
		if v, err := within[string](t, s, pid, func(actor.Context) any { return "reply" }); v != "reply-b-c-a" || err != nil {
			t.Errorf("Ask = %v, %v, want reply-b-c-a", v, err)
		}
	})
}

func TestSpawnMiddleware(t *testing.T) {
	bubble(t, func(t *testing.T, s *actor.System) {
		var j journal
		no := errors.New("no twins")
		around := func(name string) func(actor.SpawnFunc) actor.SpawnFunc {
			return func(next actor.SpawnFunc) actor.SpawnFunc {
				return func(from actor.Context, p *actor.Props, id string) (*actor.PID, error) {
					j.add("%s spawns %s", name, id)
					if id == "twin" {
						return nil, no
					}
					return next(from, p.With(actor.WithReceiverMiddleware(j.received(name))), id+name)
				}
			}
		}
		pid := s.Spawn(j.puppet("it", actor.WithSpawnMiddleware(around("a"), around("b"))))
		child := spawn(t, s, pid, "x", j.puppet("child"))
		if want := pid.ID + "/xab"; child.ID != want {
			t.Errorf("ID = %s, want %s", child.ID, want)
		}
		s.Send(child, "m")
		j.check(t, "it: Started, a spawns x, b spawns xa, child: Started, a in, b in, child: m-a-b, b out, a out")
		if _, err := within[*actor.PID](t, s, pid, func(ctx actor.Context) any {
			if _, err := ctx.SpawnNamed(j.puppet("child"), "twin"); !errors.Is(err, no) {
				t.Errorf("SpawnNamed = %v, want %v", err, no)
			}
			return ctx.Self()
		}); err != nil {
			t.Error(err)
		}
	})
}

func TestProps_WithMakesCopies(t *testing.T) {
	bubble(t, func(t *testing.T, s *actor.System) {
		var j journal
		base := j.puppet("it", actor.WithReceiverMiddleware(j.received("base")))
		a := base.With(actor.WithReceiverMiddleware(j.received("a")))
		b := base.With(actor.WithReceiverMiddleware(j.received("b")))
		for _, row := range []struct {
			props *actor.Props
			want  string
		}{
			{base, "it: Started, base in, it: m-base, base out"},
			{a, "it: Started, base in, a in, it: m-base-a, a out, base out"},
			{b, "it: Started, base in, b in, it: m-base-b, b out, base out"},
		} {
			s.Send(s.Spawn(row.props), "m")
			j.check(t, row.want)
		}
	})
}

func TestProps_Validate(t *testing.T) {
	handler := func(actor.Context) {}
	for _, row := range []struct {
		name  string
		props *actor.Props
		want  string // empty if the Props are valid
	}{
		{"nil", nil, "nil Props; create them with"},
		{"empty", new(actor.Props), "pass a non-nil function to PropsFromProducer"},
		{"only an option", new(actor.Props).With(actor.WithMailboxLimit(1)), "pass a non-nil function to PropsFromProducer"},
		{"no producer", actor.PropsFromProducer(nil), "pass a non-nil function to PropsFromProducer"},
		{"no handler", actor.PropsFromFunc(nil), "pass a non-nil function to PropsFromProducer or PropsFromFunc"},
		{"nil option", actor.PropsFromFunc(handler, nil), "nil option; remove it"},
		{"good", actor.PropsFromFunc(handler), ""},
	} {
		_, err := newSystem(t).SpawnNamed(row.props, "x")
		if row.want == "" {
			assert.NoError(t, err, row.name)
			assert.NoError(t, row.props.Validate(), row.name)
			continue
		}
		assert.ErrorContains(t, row.props.Validate(), row.want, row.name)
		assert.ErrorContains(t, err, row.want, row.name)
	}
}

func TestWithUnasked(t *testing.T) {
	bubble(t, func(t *testing.T, s *actor.System) {
		var j journal
		j.deadLetters(s)
		pid := s.Spawn(j.puppet("it", actor.Internal(hooks.Key{}).OnUnclaimedReply(func(_ actor.Context, reply any) bool {
			j.add("unasked %v", reply)
			return reply == "taken"
		})))
		for _, reply := range []string{"taken", "left"} {
			s.Send(pid, do(func(ctx actor.Context) { ctx.Respond(reply) }))
		}
		_, err := s.Ask(t.Context(), pid, do(func(ctx actor.Context) { ctx.Respond("asked") }))
		assert.NoError(t, err)
		j.check(t, "it: Started, unasked taken, unasked left, dead left: actor: send string to a nil PID: actor: not delivered: no such actor")
	})
}
