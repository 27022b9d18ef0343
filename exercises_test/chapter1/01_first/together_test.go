package first_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	first "github.com/protocluster/workshop/chapters/chapter1/01_first"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// The other tests check the rules one by one. These check them together, and run once the others pass.

// model is the README's contract as code: it knows how many greetings each running greeter has given.
type model struct {
	*story.Play
	system *actor.System
	spawns int
}

// A counted is a greeter, and the model's count of its greetings.
type counted struct {
	name      string
	pid       *actor.PID
	greetings int
}

func newModel(p *story.Play) *model {
	m := &model{Play: p, system: actor.NewSystem(actor.WithLogger(slog.New(slog.DiscardHandler)))}
	p.Cleanup(func() { _ = m.system.Shutdown(context.WithoutCancel(p.Ctx)) })
	return m
}

func (m *model) spawn() *counted {
	m.spawns++
	g := &counted{name: fmt.Sprint("greeter ", m.spawns)}
	m.Note("%s starts", g.name)
	g.pid = m.system.Spawn(actor.PropsFromProducer(func() actor.Actor { return &first.Greeter{} }))
	story.Advance(0)
	return g
}

// greet sends a Hello from each guest without waiting, and then checks the replies.
func (m *model) greet(g *counted, guests ...string) {
	var replies []*actor.Future
	for _, guest := range guests {
		m.Note("%v sends %s a Hello", story.Quoted(guest), g.name)
		replies = append(replies, m.system.RequestFuture(g.pid, first.Hello{Name: guest}, time.Second))
	}

	for i, guest := range guests {
		g.greetings++
		reply, err := replies[i].Result()
		got, ok := reply.(first.Greeting)
		switch text := "Hello, " + guest + "!"; {
		case err != nil:
			m.Fail("the-reply", err, "a Greeting", "%v received no greeting.", story.Quoted(guest))
		case !ok:
			m.Fail("the-reply", fmt.Sprintf("%T", reply), "first.Greeting", "The reply has the wrong type.")
		case got.Text != text:
			m.Fail("the-reply", story.Quoted(got.Text), story.Quoted(text), "The greeting must contain the name as it was sent.")
		case got.Number != g.greetings:
			m.Fail("counting-greetings", got.Number, g.greetings, "The Hello from %v was number %d for %s.",
				story.Quoted(guest), g.greetings, g.name)
		}
	}
}

// greetFromOneActor sends many Hellos from one actor, which must receive the replies in their order.
func (m *model) greetFromOneActor(g *counted) {
	const many = 20
	m.Note("one actor sends %s %d Hellos", g.name, many)
	numbers := make(chan int, many)
	m.system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch reply := ctx.Message().(type) {
		case *actor.Started:
			for range many {
				ctx.Request(g.pid, first.Hello{Name: "Ann"})
			}
		case first.Greeting:
			if len(numbers) < many {
				numbers <- reply.Number
			}
		}
	}))
	story.Advance(time.Second)

	for range many {
		if g.greetings++; len(numbers) == 0 {
			m.Fail("the-reply", nil, nil, "A Hello received no greeting.")
		}
		if got := <-numbers; got != g.greetings {
			m.Fail("message-order", got, g.greetings, "The greetings arrived in another order than the Hellos were sent in.")
		}
	}
}

// sendOther sends a message that is not a Hello, which the greeter must ignore.
func (m *model) sendOther(g *counted, message any) {
	m.Note("%s receives %#v, which is not a Hello", g.name, message)
	if reply, err := m.system.RequestFuture(g.pid, message, time.Second).Result(); !errors.Is(err, context.DeadlineExceeded) {
		m.Fail("the-reply", fmt.Sprint(reply, ", ", err), "no reply", "The greeter must ignore that message.")
	}
}

func TestGreeter_FollowsAllRules(t *testing.T) {
	story.Model(t, 5, "In any sequence of messages, each greeter does what the README says.", func(p *story.Play) []story.Move {
		m := newModel(p)
		greeters := []*counted{m.spawn()}
		greeter := func() *counted { return story.Pick(p, greeters...) }
		guest := func() string {
			return story.Pick(p, "Ann", "Bob", "ann", "", " Ann ", "Zoë", "100%d", "Ann & <Bob>", strings.Repeat("A", 300))
		}

		replace := func() {
			g := greeter()
			p.Note("%s stops", g.name)
			m.system.Stop(g.pid)
			story.Advance(0)
			*g = *m.spawn()
		}
		wait := func() {
			d := story.Pick(p, time.Second, time.Minute, 25*time.Hour)
			p.Note("%v pass", d)
			story.Advance(d)
		}
		return []story.Move{
			{Weight: 6, Do: func() { m.greet(greeter(), guest()) }},
			{Weight: 2, Do: func() { m.greet(greeter(), guest(), guest(), guest()) }},
			{Weight: 2, Do: func() { m.sendOther(greeter(), story.Pick[any](p, 7, first.Greeting{}, true)) }},
			{Weight: 1, Do: func() { greeters = append(greeters, m.spawn()) }},
			{Weight: 1, Do: func() { m.greetFromOneActor(greeter()) }},
			{Weight: 1, Do: replace},
			{Weight: 1, Do: wait},
		}
	})
}

func TestGreeter_HasNoLimit(t *testing.T) {
	advice := story.Failure{Lesson: "Check for a fixed limit, and for a type that is too small for the count."}
	story.Script(t, "The count keeps growing over thousands of greetings.", advice, func(p *story.Play) {
		m := newModel(p)
		g := m.spawn()
		p.Repeat(2100, func(i int) { m.greet(g, fmt.Sprint("guest ", i+1)) })
	})
}
