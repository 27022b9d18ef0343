package greeter_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	greeter "github.com/protocluster/workshop/chapters/chapter3/00_greeter"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// The other tests check the rules one by one. This one checks them together, and runs once the others pass.

// ownType is registered in the config that the test passes to Start.
type ownType struct{}

// A server is a node whose greeter does what the test has prepared for its next Hello.
type server struct {
	name   string
	system *actor.System

	mu     sync.Mutex
	react  func(ctx actor.Context) // guarded by mu; nil unless the next Hello needs more than a reply
	guests []string                // guarded by mu; the names that the greeter has counted
}

func (s *server) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case ownType:
		ctx.Respond(m)
	case greeter.Hello:
		s.mu.Lock()
		s.guests = append(s.guests, m.Name)
		react, number := s.react, len(s.guests)
		s.react = nil
		s.mu.Unlock()

		if react != nil {
			react(ctx)
		}
		ctx.Respond(s.greeting(m.Name, number))
	}
}

func (s *server) greeting(name string, number int) greeter.Greeting {
	return greeter.Greeting{Text: s.name + " greets " + name, Number: number}
}

// prepare sets the reaction to the next Hello, and returns the guests so far.
func (s *server) prepare(react func(ctx actor.Context)) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.react = react
	return slices.Clone(s.guests)
}

// model is the README's contract as code. Each method calls Greet in one situation, and checks the result.
type model struct {
	*story.Play
	network *testkit.Network
	client  *server
}

// start starts a node with the learner's Start. Its context ends afterward, which must not stop the node.
func (m *model) start(name string) *server {
	s := &server{name: name, system: actor.NewSystem(actor.WithLogger(slog.New(slog.DiscardHandler)))}
	_, _ = s.system.SpawnNamed(actor.PropsFromProducer(func() actor.Actor { return s }), "greeter") // the system is new
	ctx, cancel := context.WithCancel(m.Ctx)
	defer cancel()

	node, err := greeter.Start(ctx, s.system, remote.Configure(name, 8090, remote.WithNetwork(m.network.Host(name)), remote.WithTypes(ownType{})))
	m.Cleanup(func() {
		if node != nil {
			_ = node.Stop(context.WithoutCancel(m.Ctx))
		}
		_ = s.system.Shutdown(context.WithoutCancel(m.Ctx))
	})
	m.Implemented(err)
	if err != nil {
		m.Fail("starting-a-node", err, "no error", "Start failed on %s, with a valid config.", name)
	}
	if want := name + ":8090"; s.system.Address() != want {
		m.Fail("starting-a-node", s.system.Address(), want, "The node must have the address of its config.")
	}
	return s
}

// A patience is how long a caller waits, and how its context then ends.
type patience struct {
	time.Duration
	cancels bool // instead of setting a deadline
}

func (p patience) String() string {
	if p.cancels {
		return fmt.Sprint("a ctx that is canceled after ", p.Duration)
	}
	return fmt.Sprint("a timeout of ", p.Duration)
}

func (p patience) context(parent context.Context) (context.Context, context.CancelFunc) {
	if !p.cancels {
		return context.WithTimeout(parent, p.Duration)
	}
	ctx, cancel := context.WithCancel(parent)
	if p.Duration == 0 {
		cancel()
	}
	timer := time.AfterFunc(p.Duration, cancel)
	return ctx, func() { timer.Stop(); cancel() }
}

// patience returns a patience of d, of either form.
func (m *model) patience(d time.Duration) patience {
	return patience{d, story.Pick(m.Play, false, true)}
}

// greet calls Greet. It checks that Greet returns in time, and that s receives the given number of Hellos.
func (m *model) greet(s *server, name string, limit patience, hellos int, react func(actor.Context)) (greeter.Greeting, error) {
	ctx, cancel := limit.context(m.Ctx)
	defer cancel()
	before, began := s.prepare(react), time.Now()
	got, err := greeter.Greet(ctx, m.client.system, s.system.Address(), name)
	if took := time.Since(began); took > limit.Duration {
		m.Fail("when-there-is-no-reply", took, limit.Duration, "Greet kept waiting after ctx was done.")
	}

	story.Advance(3 * time.Second) // the greeter finishes, and a broken connection may be opened again
	if counted := s.prepare(nil)[len(before):]; !slices.Equal(counted, slices.Repeat([]string{name}, hellos)) {
		m.Fail("sending-a-request", fmt.Sprintf("%q", counted), fmt.Sprintf("%q", slices.Repeat([]string{name}, hellos)),
			"The greeter on %s counted the wrong guests for one call of Greet.", s.name)
	}
	return got, err
}

// succeed checks a call whose reply takes the given time, which is within its timeout.
func (m *model) succeed(s *server, name string, takes time.Duration) {
	limit := m.patience(time.Hour)
	m.Note("Greet(%s, %v), with %v; the reply takes %v", s.name, story.Quoted(name), limit, takes)
	got, err := m.greet(s, name, limit, 1, func(actor.Context) { <-time.After(takes) })
	if want := s.greeting(name, len(s.prepare(nil))); err != nil || got != want {
		m.Fail("sending-a-request", fmt.Sprint(got, err), fmt.Sprint(want, nil), "Greet must return the greeter's reply.")
	}
	if greeter.SafeToRetry(nil) {
		m.Fail("when-there-is-no-reply", true, false, "SafeToRetry(nil) says that a request which has succeeded is safe to repeat.")
	}
}

// checkError checks that err matches want, and what SafeToRetry says about it.
func (m *model) checkError(err, want error) {
	const read = "when-there-is-no-reply"
	if !errors.Is(err, want) {
		m.Fail(read, fmt.Sprint(err), want, "Greet must return or wrap the error from Ask.")
	}
	m.checkSafe(err, errors.Is(want, actor.ErrNotDelivered))
	m.checkSafe(fmt.Errorf("the caller adds: %w", err), errors.Is(want, actor.ErrNotDelivered))
}

func (m *model) checkSafe(err error, want bool) {
	if got := greeter.SafeToRetry(err); got != want {
		m.Fail("when-there-is-no-reply", got, want, "SafeToRetry is wrong about this error: %v.", err)
	}
}

func (m *model) timeOut(s *server) {
	limit := m.patience(time.Second)
	m.Note("Greet(%s), with %v; the reply takes 2s", s.name, limit)
	_, err := m.greet(s, "Ann", limit, 1, func(actor.Context) { <-time.After(2 * time.Second) })
	m.checkError(err, actor.ErrUnknownOutcome)
}

func (m *model) breakConnection(s *server) {
	if s == m.client {
		return
	}
	m.Note("Greet(%s), with a timeout of 1m; the connection breaks after the greeter has counted the guest", s.name)
	_, err := m.greet(s, "Ann", patience{Duration: time.Minute}, 1, func(actor.Context) {
		m.network.Reset(m.client.name, s.name)
		<-time.After(time.Second)
	})
	m.checkError(err, actor.ErrUnknownOutcome)
}

func (m *model) giveUpFirst(s *server) {
	m.Note("Greet(%s), with a ctx that is already done", s.name)
	_, err := m.greet(s, "Ann", m.patience(0), 0, nil)
	m.checkError(err, actor.ErrNotDelivered)
}

func (m *model) callNobody() {
	m.Note("Greet, for an address where no node is listening")
	ctx, cancel := context.WithTimeout(m.Ctx, time.Second)
	defer cancel()
	_, err := greeter.Greet(ctx, m.client.system, "client:1", "Ann")
	m.checkError(err, actor.ErrNotDelivered)
}

func (m *model) sendOwnType(s *server) {
	m.Note("the test sends %s a type that its config has registered", s.name)
	if _, err := m.client.system.RequestFuture(actor.NewPID(s.system.Address(), "greeter"), ownType{}, time.Second).Result(); err != nil {
		m.Fail("starting-a-node", err, "a reply", "Start must keep all the settings of config.")
	}
}

func TestGreet_FollowsAllRules(t *testing.T) {
	otherErrors := []error{
		context.DeadlineExceeded, context.Canceled, errors.New("connection refused"), errors.New(actor.ErrNotDelivered.Error()),
	}
	story.NodeModel(t, "In any sequence of calls and failures, your code does what the README says.", func(p *story.Play) []story.Move {
		m := &model{Play: p, network: testkit.NewNetwork()}
		m.client = m.start("client")
		servers := []*server{m.start("n1"), m.start("n2"), m.client}
		target := func() *server { return story.Pick(p, servers...) }
		name := func() string { return story.Pick(p, "Ann", "Bob", "", " ann ", "Zoë") }
		return []story.Move{
			{Weight: 4, Do: func() { m.succeed(target(), name(), story.Pick(p, 0, time.Millisecond, 0, 70*time.Second)) }},
			{Weight: 1, Do: func() { m.timeOut(target()) }},
			{Weight: 1, Do: func() { m.breakConnection(target()) }},
			{Weight: 1, Do: func() { m.giveUpFirst(target()) }},
			{Weight: 1, Do: m.callNobody},
			{Weight: 1, Do: func() { m.sendOwnType(target()) }},
			{Weight: 2, Do: func() { m.checkSafe(story.Pick(p, otherErrors...), false) }},
		}
	})
}
