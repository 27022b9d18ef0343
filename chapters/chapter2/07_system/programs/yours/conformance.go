package programs

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	actor "github.com/protocluster/workshop/chapters/chapter2/07_system"
)

// Case tests one guarantee of an actor system.
type Case struct {
	Part  string // the exercise that implements the guarantee
	Claim string
	Want  string // the expected log
	Run   func(ctx context.Context, system *actor.System, log *Log)
}

// Log records events in order. It is safe for concurrent use.
type Log struct {
	mu    sync.Mutex
	lines []string
}

// Add appends a formatted entry.
func (l *Log) Add(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, fmt.Sprintf(format, args...))
}

func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Join(l.lines, ", ")
}

// life logs the current message if it is a lifecycle message or a Terminated.
func (l *Log) life(ctx actor.Context, who string) {
	switch m := ctx.Message().(type) {
	case *actor.Started, *actor.Restarting, *actor.Stopping, *actor.Stopped, *actor.ReceiveTimeout:
		l.Add("%s %s", who, strings.TrimPrefix(fmt.Sprintf("%T", m), "*actor."))
	case *actor.Terminated:
		l.Add("%s sees %s terminate", who, m.Who.ID)
	}
}

// pause gives every actor time to finish its work. Cases must run in virtual time.
func pause() { <-time.After(time.Second) }

// Cases returns the conformance suite.
func Cases() []Case {
	return []Case{
		{"1.3", "Messages from one sender are handled in order, one at a time.", "0, 1, 2, 3, 4, 5, 6, 7, 8, 9", inOrder},
		{"1.4", "Ask reports the outcome of a request.", "answer, rejected: true, timed out: true, not " +
			"delivered: true", answers},
		{"2.1", "A name stays taken until its actor has stopped.", "bank, bank/teller, taken: true, then free: true", names},
		{
			"2.2", "A parent stops after its children.",
			"parent Started, child Started, parent Stopping, child Stopping, child Stopped, parent Stopped", ends,
		},
		{"2.2", "Stop skips queued messages, which become dead letters.", "m1, Stopping, Stopped, dead m2, dead m3", overtakes},
		{"2.3", "A failed child restarts with fresh state, " +
			"and its sibling is unaffected.", "one 1, two 1, failed: true, one 1, two 2", restarts},
		{
			"2.3", "A child that fails too often is stopped.",
			"child Started, child Restarting, child Started, child Stopping, child Stopped, parent sees parent/child terminate", limits,
		},
		{"2.3", "An escalated failure becomes the supervisor's own failure.", "boss Started, boss Restarting, boss Started", escalates},
		{"2.4", "A watcher is notified once, even if " +
			"the actor has already stopped.", "early sees worker terminate, late sees worker terminate", watches},
		{
			"2.5", "The receive timeout repeats while an actor is idle.",
			"session ReceiveTimeout, session ReceiveTimeout, session Stopping, session Stopped", silences,
		},
	}
}

func inOrder(_ context.Context, system *actor.System, log *Log) {
	pid := system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if n, ok := ctx.Message().(int); ok {
			log.Add("%d", n)
		}
	}))
	for n := range 10 {
		system.Send(pid, n)
	}
	pause()
}

var errNo = errors.New("no")

func answers(ctx context.Context, system *actor.System, log *Log) {
	pid := system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message() {
		case "ask":
			ctx.Respond("answer")
		case "refuse":
			ctx.Respond(errNo)
		}
	}))
	answer, _ := system.Ask(ctx, pid, "ask")
	_, refused := system.Ask(ctx, pid, "refuse")
	short, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_, silent := system.Ask(short, pid, "say nothing")
	_ = system.StopAndWait(ctx, pid)
	_, nobody := system.Ask(ctx, pid, "ask")
	log.Add("%v, rejected: %t, timed out: %t, not delivered: %t", answer,
		errors.Is(refused, errNo), errors.Is(silent, context.DeadlineExceeded), errors.Is(nobody, actor.ErrNotDelivered))
}

func names(ctx context.Context, system *actor.System, log *Log) {
	nothing := actor.PropsFromFunc(func(actor.Context) {})
	bank, _ := system.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
		if _, started := ctx.Message().(*actor.Started); started {
			teller, _ := ctx.SpawnNamed(nothing, "teller")
			log.Add("%s, %s", ctx.Self().ID, teller.ID)
		}
	}), "bank")
	pause()
	_, taken := system.SpawnNamed(nothing, "bank")
	_ = system.StopAndWait(ctx, bank)
	_, free := system.SpawnNamed(nothing, "bank")
	log.Add("taken: %t, then free: %t", errors.Is(taken, actor.ErrNameTaken), free == nil)
}

func ends(ctx context.Context, system *actor.System, log *Log) {
	parent := system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		log.life(ctx, "parent")
		if _, started := ctx.Message().(*actor.Started); started {
			ctx.Spawn(actor.PropsFromFunc(func(ctx actor.Context) { log.life(ctx, "child") }))
		}
	}))
	pause()
	_ = system.PoisonAndWait(ctx, parent)
}

func overtakes(_ context.Context, system *actor.System, log *Log) {
	unsubscribe := system.Events().Subscribe(func(event any) {
		if dead, ok := event.(*actor.DeadLetter); ok {
			log.Add("dead %v", dead.Message)
		}
	})
	defer unsubscribe()
	pid := system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case string:
			log.Add("%s", m)
			pause()
		case *actor.Stopping:
			log.Add("Stopping")
		case *actor.Stopped:
			log.Add("Stopped")
		}
	}))
	for _, m := range []string{"m1", "m2", "m3"} {
		system.Send(pid, m)
	}
	<-time.After(time.Millisecond)
	system.Stop(pid)
	pause()
	pause()
}
