package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/chapters/chapter4/wholenode/whole"
	"github.com/protocluster/workshop/internal/labmember"
	"github.com/protocluster/workshop/internal/wholewire"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// promptHeartbeat is a little less than the half second after which the exercise Lease may ignore an answer.
const promptHeartbeat = 450 * time.Millisecond

// A scene is this process's role in the parts lab. The member makes no calls of its own there, and follows the lab's commands.
type scene struct {
	wholewire.Setup

	env     *env
	wallet  walletHost
	started chan struct{} // closed once member is set
	member  *whole.Member
	frozen  atomic.Bool // its actors send no more replies
	isCut   atomic.Bool // the next answer to a heartbeat is the last
}

// play runs the member with the given [wholewire.Setup], until it fails.
func (e *env) play(ctx context.Context, listen, consul, setup string) error {
	s := &scene{env: e, started: make(chan struct{})}
	if err := json.Unmarshal([]byte(setup), &s.Setup); err != nil {
		return fmt.Errorf(`invalid -scene: %w; run "go tool workshop lab parts" instead`, err)
	}
	e.scene = s

	failed := make(chan error) // the first error ends the process
	listener, err := e.connect(ctx, listen, consul, failed)
	if err != nil {
		return err
	}
	e.key = "parts/" + s.Cluster
	s.wallet, err = openWallet(e.lab, consul, e.key+"/"+wholewire.Wallet)
	if err != nil {
		return err
	}

	calls, giveUp := context.WithCancel(ctx)
	defer giveUp()
	go e.lab.Obey(func(c wholewire.Command) { s.obey(calls, giveUp, c) }) // a part may hang in Start

	kinds := map[string]whole.Kind{}
	for _, name := range s.Kinds {
		kinds[name] = s.startActor
	}
	s.member, err = whole.Start(ctx, e, kinds)
	if err != nil {
		e.lab.Report(wholewire.Event{Kind: wholewire.Unstarted, Error: labmember.ErrorText(err)})
		return err
	}
	close(s.started)

	go func() { failed <- serve(listener, s.member.Serve) }()
	return <-failed
}

// obey begins to carry out c. The function giveUp cancels ctx.
func (s *scene) obey(ctx context.Context, giveUp func(), c wholewire.Command) {
	switch c.Verb {
	case wholewire.Call:
		go s.callAll(ctx, c)
	case wholewire.Deposit:
		go s.deposit(ctx, c)
	case wholewire.Reload:
		go func() { s.env.lab.Reply(c, s.wallet.reload(ctx)) }()
	case wholewire.GiveUp:
		s.env.lab.Report(wholewire.Event{Kind: wholewire.GaveUp})
		giveUp()
	case wholewire.Cut:
		s.isCut.Store(true)
	case wholewire.Freeze:
		s.frozen.Store(true)
		s.env.lab.Report(wholewire.Event{Kind: wholewire.Frozen})
	case wholewire.Drop:
		s.env.dropped.Store(c.Address, true)
	}
}

func (s *scene) callAll(ctx context.Context, c wholewire.Command) {
	<-s.started
	for _, id := range c.IDs {
		s.env.lab.Report(wholewire.Event{Kind: wholewire.Calling, ID: id, Optional: c.Timeout > 0})
		go s.call(ctx, id, c.Timeout)
		time.Sleep(c.Gap)
	}
}

// call sends a new message to the actor of id, and reports the result.
func (s *scene) call(ctx context.Context, id string, timeout time.Duration) {
	ctx, cancel := withTimeout(ctx, timeout)
	defer cancel()

	message := fmt.Sprint(rand.Uint64()) // a counter would repeat after a restart
	reply, err := s.member.Call(ctx, parseIdentity(id), message)

	called := wholewire.Event{Kind: wholewire.Called, ID: id, Optional: timeout > 0, Text: message}
	if failure := checkReply(ctx, id, reply, err); failure != nil {
		called.Error = labmember.ErrorText(failure)
		called.Unknown = errors.Is(err, actor.ErrUnknownOutcome)
	}
	s.env.lab.Report(called)
}

// withTimeout is like [context.WithTimeout], except that zero means no timeout.
func withTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	if timeout == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, timeout)
}

func parseIdentity(id string) whole.Identity {
	kind, name, _ := strings.Cut(id, "/")
	return whole.Identity{Kind: kind, Name: name}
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

// watchHeartbeat reports a heartbeat that begins now if it is late. The caller must pass the heartbeat's error to the
// result, which then injects any fault that is due. A nil scene does neither.
func (s *scene) watchHeartbeat() (returned func(error)) {
	if s == nil {
		return func(error) {}
	}
	reportLate := func() { s.env.lab.Report(wholewire.Event{Kind: wholewire.Late}) }
	timer := time.AfterFunc(promptHeartbeat, reportLate)

	return func(err error) {
		timer.Stop()
		if err != nil {
			reportLate()
			return
		}

		if s.isCut.Swap(false) {
			s.env.lab.Heartbeats.Close()
			s.env.lab.Report(wholewire.Event{Kind: wholewire.CutOff})
		}
		s.env.lab.Reach(wholewire.AtAnswer)
	}
}

// A sceneActor reports each step of its life. It replies with its identity, unless it is the wallet.
type sceneActor struct {
	scene      *scene
	id         string
	activation uint64
	count      int
	wallet     depositor // or nil
}

func (s *scene) startActor(id whole.Identity) whole.Actor {
	a := &sceneActor{scene: s, id: id.String(), activation: rand.Uint64()}
	if a.id == wholewire.Wallet {
		a.wallet = s.wallet.newAdapter()
	}
	a.step(wholewire.Starting, s.TimeToStart)
	return a
}

func (a *sceneActor) Receive(message string) string {
	a.count++
	a.scene.env.lab.Report(wholewire.Event{Kind: wholewire.Answered, ID: a.id, Activation: a.activation, Count: a.count, Text: message})

	reply := a.id
	if a.wallet != nil {
		reply = receiveDeposit(a.wallet, message)
	}
	if a.scene.frozen.Load() {
		select {} // until the lab kills the process
	}
	return reply
}

func (a *sceneActor) Stop() {
	a.scene.env.lab.Work.Pass()
	a.step(wholewire.Stopping, a.scene.TimeToStop)
}

// step reports a start or a stop. For the watched identity, it then takes the given time.
func (a *sceneActor) step(kind wholewire.Kind, length time.Duration) {
	a.scene.env.lab.Report(wholewire.Event{Kind: kind, ID: a.id, Activation: a.activation})
	if a.id == wholewire.Watched {
		time.Sleep(length)
	}
}
