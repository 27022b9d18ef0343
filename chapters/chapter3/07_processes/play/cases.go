package play

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// Case tests one guarantee of a remote transport.
type Case struct {
	Part  string // the exercise that implements the guarantee
	Claim string
	Want  string // the expected result of Run
	Run   func(ctx context.Context, here, there *Place) string
}

type (
	// Hello requests a greeting.
	Hello struct{ Name string }
	// Unregistered is a type that no node has registered.
	Unregistered struct{}
)

// Types returns an option that registers the message types that the cases use.
func Types() remote.Option { return remote.WithTypes(Hello{}, Ping{}, Pong{}) }

// Kinds returns an option that registers the kinds that the cases spawn.
func Kinds() remote.Option {
	return remote.WithKinds(map[string]*actor.Props{"greeter": actor.PropsFromFunc(greet)})
}

// greet greets a Hello and echoes a string, but never replies to "hush".
func greet(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case Hello:
		ctx.Respond("Hello, " + m.Name + "!")
	case string:
		if m != "hush" {
			ctx.Respond(m)
		}
	}
}

// Cases returns the conformance suite. The cases must run in virtual time.
func Cases() []Case {
	return []Case{
		{"3.1", "A message keeps its type.", "Hello, Ann! <nil>", greeting},
		{"3.1", "Sending an unregistered type returns an error.", "not delivered: true", unregistered},
		{"3.2", "A large message arrives intact.", "100000 bytes, <nil>", large},
		{"3.2", "Sending an oversized message returns an error.", "not delivered: true", tooLarge},
		{"3.3", "Messages from one sender arrive in order.", "0 1 2 3 4 5 6 7 8 9", inOrder},
		{"3.4", "A request that times out has an unknown outcome.", "unknown outcome: true, timed out: true", silence},
		{"3.4", "A request to a nonexistent actor is reported as not delivered.", "not delivered: true", nobody},
		{"3.6", "A remotely spawned actor is reachable at the returned PID.",
			"there, Hello, Bob!, unknown kind: true, taken: true", spawning},
		{"3.7", "A watcher is notified when a remote actor " +
			"stops, or if it does not exist.", "joe terminated, nobody terminated", watching},
	}
}

// spawn starts a greeter on the given node.
func spawn(there *Place, name string) *actor.PID {
	_, err := there.System.SpawnNamed(actor.PropsFromFunc(greet), name)
	if err != nil {
		return nil
	}
	return actor.NewPID(there.Address(), name)
}

func greeting(ctx context.Context, here, there *Place) string {
	answer, err := here.System.Ask(ctx, spawn(there, "ann's"), Hello{"Ann"})
	return fmt.Sprintf("%v %v", answer, err)
}

func unregistered(ctx context.Context, here, there *Place) string {
	_, err := here.System.Ask(ctx, spawn(there, "deaf"), Unregistered{})
	return fmt.Sprintf("not delivered: %v", errors.Is(err, actor.ErrNotDelivered))
}

func large(ctx context.Context, here, there *Place) string {
	text, err := actor.Ask[string](ctx, here.System, spawn(there, "patient"), strings.Repeat("x", 100_000))
	return fmt.Sprintf("%d bytes, %v", len(text), err)
}

func tooLarge(ctx context.Context, here, there *Place) string {
	_, err := here.System.Ask(ctx, spawn(there, "small"), strings.Repeat("x", 5<<20))
	return fmt.Sprintf("not delivered: %v", errors.Is(err, actor.ErrNotDelivered))
}

func inOrder(ctx context.Context, here, there *Place) string {
	var all []string
	_, err := there.System.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case int:
			all = append(all, fmt.Sprint(m))
		case string:
			ctx.Respond(strings.Join(all, " "))
		}
	}), "list")
	if err != nil {
		return err.Error()
	}
	list := actor.NewPID(there.Address(), "list")
	for n := range 10 {
		here.System.Send(list, n)
	}
	text, err := actor.Ask[string](ctx, here.System, list, "all")
	if err != nil {
		return err.Error()
	}
	return text
}

func silence(ctx context.Context, here, there *Place) string {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_, err := here.System.Ask(ctx, spawn(there, "silent"), "hush")
	return fmt.Sprintf("unknown outcome: %v, timed out: %v",
		errors.Is(err, actor.ErrUnknownOutcome), errors.Is(err, context.DeadlineExceeded))
}

func nobody(ctx context.Context, here, there *Place) string {
	_, err := here.System.Ask(ctx, actor.NewPID(there.Address(), "nobody"), "hush")
	return fmt.Sprintf("not delivered: %v", errors.Is(err, actor.ErrNotDelivered))
}

func spawning(ctx context.Context, here, there *Place) string {
	bob := remote.Instance{Address: there.Address(), Kind: "greeter", Name: "bob's"}
	pid, err := here.Spawn(ctx, bob)
	if err != nil {
		return err.Error()
	}
	where := "elsewhere"
	if pid.Address == there.Address() {
		where = "there"
	}
	text, err := actor.Ask[string](ctx, here.System, pid, Hello{"Bob"})
	if err != nil {
		return err.Error()
	}
	_, taken := here.Spawn(ctx, bob)
	bob.Kind = "admin"
	_, unknown := here.Spawn(ctx, bob)
	return fmt.Sprintf("%s, %s, unknown kind: %v, taken: %v", where, text, unknown != nil, taken != nil)
}

func watching(ctx context.Context, here, there *Place) string {
	heard := make(chan string, 2)
	watch := func(pid *actor.PID) {
		here.System.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Started:
				ctx.Watch(pid)
			case *actor.Terminated:
				heard <- m.Who.ID + " terminated"
			}
		}))
	}
	joe := spawn(there, "joe")
	watch(joe)
	<-time.After(time.Second)
	there.System.Stop(actor.NewPID(there.Address(), "joe"))
	var all []string
	for range 2 {
		select {
		case news := <-heard:
			all = append(all, news)
		case <-ctx.Done():
			return strings.Join(append(all, "then nothing"), ", ")
		}
		if len(all) == 1 {
			watch(actor.NewPID(there.Address(), "nobody"))
		}
	}
	return strings.Join(all, ", ")
}
