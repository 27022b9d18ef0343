package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/chapters/chapter4/wholenode/whole"
	"github.com/protocluster/workshop/internal/wholewire"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// promptHeartbeat is a little less than the half second after which the exercise Lease may ignore an answer.
const promptHeartbeat = 450 * time.Millisecond

// A scene is this process's role in the parts lab. The member makes no calls of its own there, and follows the lab's commands.
type scene struct {
	wholewire.Setup

	env     *env
	faults  chan wholewire.Verb // the one that strikes at the next answer to a heartbeat
	started chan struct{}       // closed once member is set
	member  *whole.Member
	frozen  atomic.Bool // its actors finish no more messages
}

// play runs the member with the given [wholewire.Setup], until it fails.
func (e *env) play(ctx context.Context, listen, consul, setup string) error {
	s := &scene{env: e, faults: make(chan wholewire.Verb, 1), started: make(chan struct{})}
	if err := json.Unmarshal([]byte(setup), &s.Setup); err != nil {
		return fmt.Errorf(`invalid -scene: %w; run "go tool workshop lab parts" instead`, err)
	}
	e.scene = s
	debug.SetMaxStack(32 << 20) // an endless recursion would otherwise take a gigabyte in each process

	failed := make(chan error) // the first error ends the process
	listener, err := e.connect(ctx, listen, consul, failed)
	if err != nil {
		return err
	}
	e.key = "parts/" + s.Cluster
	go s.obey(ctx) // a part may hang in Start

	kinds := map[string]whole.Kind{}
	for _, name := range s.Kinds {
		kinds[name] = s.startActor
	}
	s.member, err = whole.Start(ctx, e, kinds)
	if err != nil {
		e.lab.report(wholewire.Event{Kind: wholewire.Unstarted, Error: shorten(err.Error())})
		return err
	}
	close(s.started)

	go func() { failed <- serve(listener, s.member.Serve) }()
	return <-failed
}

// obey carries out the commands in the input, and exits once the lab is gone.
func (s *scene) obey(ctx context.Context) {
	ctx, giveUp := context.WithCancel(ctx)
	for input := json.NewDecoder(os.Stdin); ; {
		var c wholewire.Command
		if input.Decode(&c) != nil {
			giveUp()
			os.Exit(0)
		}

		switch c.Verb {
		case wholewire.Call:
			go s.callAll(ctx, c)
		case wholewire.GiveUp:
			s.env.lab.report(wholewire.Event{Kind: wholewire.GaveUp})
			giveUp()
		case wholewire.Pause, wholewire.Cut:
			s.faults <- c.Verb
		case wholewire.Resume:
			s.env.lab.report(wholewire.Event{Kind: wholewire.Resumed})
			s.env.pauser.resume()
		case wholewire.Reconnect:
			s.env.lab.report(wholewire.Event{Kind: wholewire.Reconnected})
			s.env.pauser.reconnect()
		case wholewire.Freeze:
			s.frozen.Store(true)
			s.env.lab.report(wholewire.Event{Kind: wholewire.Frozen})
		case wholewire.Drop:
			s.env.dropped.Store(c.Address, true)
		case wholewire.Inspect:
			go s.inspect()
		}
	}
}

func (s *scene) callAll(ctx context.Context, c wholewire.Command) {
	<-s.started
	for _, id := range c.IDs {
		s.env.lab.report(wholewire.Event{Kind: wholewire.Calling, ID: id, Optional: c.Timeout > 0})
		go s.call(ctx, id, c.Timeout)
		time.Sleep(c.Gap)
	}
}

// call sends a new message to the actor of id, and reports the result.
func (s *scene) call(ctx context.Context, id string, timeout time.Duration) {
	if timeout > 0 {
		var cancel func()
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}

	kind, name, _ := strings.Cut(id, "/")
	message := fmt.Sprint(rand.Uint64()) // a counter would repeat after a restart
	reply, err := s.member.Call(ctx, whole.Identity{Kind: kind, Name: name}, message)

	called := wholewire.Event{Kind: wholewire.Called, ID: id, Optional: timeout > 0, Text: message}
	if failure := checkReply(ctx, id, reply, err); failure != nil {
		called.Error = shorten(failure.Error())
		called.Unknown = errors.Is(err, actor.ErrUnknownOutcome)
	}
	s.env.lab.report(called)
}

// checkReply returns nil if the actor of id has replied to a call. Its error gives the reason for the last refusal, if there was one.
func checkReply(ctx context.Context, id, reply string, err error) error {
	switch {
	case id == wholewire.Ghost && errors.Is(err, whole.ErrUnknownKind):
		return nil
	case err == nil && reply != id:
		return fmt.Errorf("the reply came from %s", reply)
	case err == nil || ctx.Err() == nil:
		return err
	case errors.Is(err, ctx.Err()):
		return errors.New(strings.TrimPrefix(err.Error(), ctx.Err().Error()+": "))
	}
	return errors.New("no reply arrived")
}

// shorten limits the text of an error, which may come from a part, to what the lab can show.
func shorten(text string) string { return fmt.Sprintf("%.200s", text) }

// watchHeartbeat reports a heartbeat that begins now if it is late. The caller must pass the heartbeat's error to the
// result, which then injects any fault that is due. A nil scene does neither.
func (s *scene) watchHeartbeat() (returned func(error)) {
	if s == nil {
		return func(error) {}
	}
	reportLate := func() { s.env.lab.report(wholewire.Event{Kind: wholewire.Late}) }
	timer := time.AfterFunc(promptHeartbeat, reportLate)

	return func(err error) {
		timer.Stop()
		if err != nil {
			reportLate()
			return
		}
		select {
		case fault := <-s.faults:
			s.inject(fault)
		default:
		}
	}
}

func (s *scene) inject(fault wholewire.Verb) {
	if fault == wholewire.Cut {
		s.env.pauser.heartbeats.Lock()
		s.env.lab.report(wholewire.Event{Kind: wholewire.CutOff})
		return
	}
	s.env.pauser.suspend()
	s.env.lab.report(wholewire.Event{Kind: wholewire.Paused})
	s.env.pauser.work.pass()
}

func (s *scene) inspect() {
	for _, call := range stuckCalls() {
		s.env.lab.report(wholewire.Event{Kind: wholewire.Stuck, Function: call.function, Text: call.place})
	}
	s.env.lab.report(wholewire.Event{Kind: wholewire.Inspected})
}

// A sceneActor replies with its identity, and reports each step of its life.
type sceneActor struct {
	scene      *scene
	id         string
	activation uint64
	count      int
}

func (s *scene) startActor(id whole.Identity) whole.Actor {
	a := &sceneActor{scene: s, id: id.String(), activation: rand.Uint64()}
	a.step(wholewire.Starting, s.TimeToStart)
	return a
}

func (a *sceneActor) Receive(message string) string {
	a.count++
	a.scene.env.lab.report(wholewire.Event{Kind: wholewire.Answered, ID: a.id, Activation: a.activation, Count: a.count, Text: message})
	if a.scene.frozen.Load() {
		select {} // until the lab kills the process
	}
	return a.id
}

func (a *sceneActor) Stop() {
	a.scene.env.pauser.work.pass()
	a.step(wholewire.Stopping, a.scene.TimeToStop)
}

// step reports a start or a stop. For the watched identity, it then takes the given time.
func (a *sceneActor) step(kind wholewire.Kind, length time.Duration) {
	a.scene.env.lab.report(wholewire.Event{Kind: kind, ID: a.id, Activation: a.activation})
	if a.id == wholewire.Watched {
		time.Sleep(length)
	}
}
