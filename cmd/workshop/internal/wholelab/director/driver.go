package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/wholewire"
)

const (
	// responseLimit bounds the wait for a member to start, to get a view or to carry out a command.
	responseLimit = 12 * time.Second
	// callLimit is how long calls may take. It covers a new view, and the six seconds of a gate.
	callLimit = 9 * time.Second
	// progressLimit extends callLimit for as long as calls keep succeeding.
	progressLimit = 2 * time.Second
	// delayLimit is the most that callLimit is extended while a delay could explain why calls are waiting.
	delayLimit = 9 * time.Second
)

// A driver controls a cluster for one script. Its methods are the script's steps. Once a step has failed, the later ones do nothing.
type driver struct {
	*cluster

	ctx   context.Context //nolint:containedctx // a driver lasts for one scene
	err   error           // errCutShort, a failure of the lab, or why a scenario of the wallet has ended
	calls int             // the required calls that the members have been told to make
}

// fail ends the script, unless err is nil or the script has already ended.
func (d *driver) fail(err error) {
	if d.err == nil {
		d.err = err
	}
}

// nextPhase begins the next phase.
func (d *driver) nextPhase(scene wholelab.PhaseName, target string) {
	if d.err == nil {
		d.begin(scene, target)
	}
}

// launch starts members, and waits until all have the same view.
func (d *driver) launch(names ...string) {
	for _, name := range names {
		if d.err == nil {
			d.record.ViewChanges++
			d.err = d.start(d.ctx, name)
		}
	}
	for name := range d.live {
		d.expectView(name, len(d.live))
	}
}

func (d *driver) tell(name string, c wholewire.Command) {
	if d.err == nil {
		d.live[name].Send(c)
	}
}

// call makes a member begin calls that must succeed.
func (d *driver) call(name string, ids ...string) {
	d.tell(name, wholewire.Command{Verb: wholewire.Call, IDs: ids})
	d.calls += len(ids)
}

// stream makes a member begin calls that may fail, one after another, and to each of ids in turn.
func (d *driver) stream(name string, ids []string, calls int, gap, timeout time.Duration) {
	if d.err == nil {
		d.tell(name, wholewire.Command{Verb: wholewire.Call, IDs: slices.Repeat(ids, calls)[:calls], Gap: gap, Timeout: timeout})
	}
}

// finishCalls waits for the calls that must succeed, and cuts the scene short unless all do.
func (d *driver) finishCalls() {
	ended := func(wholelab.Events) bool { return len(d.record.Events.Of(wholewire.Called).Required()) == d.calls }
	finished := d.waitUpTo(callLimit, ended)
	latest := time.Now().Add(delayLimit)
	mayYetSucceed := func(now time.Time) bool {
		isProgressing := now.Sub(d.record.Events.Successes().Last().At) < progressLimit
		return isProgressing || now.Before(latest) && d.record.IsDelayed(now)
	}
	for d.err == nil && !finished && mayYetSucceed(time.Now()) {
		finished = d.waitUpTo(pollInterval, ended)
	}

	if !finished {
		for name := range d.live {
			d.tell(name, wholewire.Command{Verb: wholewire.GiveUp})
		}
		d.waitUpTo(time.Second, ended) // for their errors
	}
	if d.err == nil && len(d.record.Events.Successes()) < d.calls {
		d.err = errCutShort
	}
	d.expect("the hosts' reports", func(wholelab.Events) bool { return hasEveryAnswer(d.record.Events) })
}

// hasEveryAnswer reports whether the host has reported each call that has succeeded. A caller's report can arrive first.
func hasEveryAnswer(events wholelab.Events) bool {
	answered := map[string]bool{}
	for _, e := range events.Of(wholewire.Answered) {
		answered[e.Text] = true
	}
	return !slices.ContainsFunc(events.Successes(), func(e wholewire.Event) bool { return e.ID != wholewire.Ghost && !answered[e.Text] })
}

// drop makes one member remove another from the view, and waits until it has a view with the given number of members.
func (d *driver) drop(name, dropped string, remaining int) {
	d.record.ViewChanges++
	d.tell(name, wholewire.Command{Verb: wholewire.Drop, Address: d.record.Addresses[dropped]})
	d.expectView(name, remaining)
}

// injectFault injects a fault, and waits for the event that confirms it. A pause begins at the answer to a heartbeat, with a fresh lease.
func (d *driver) injectFault(name string, fault wholewire.Verb, confirmation wholewire.Kind) {
	d.tell(name, wholewire.Command{Verb: fault, Point: wholewire.AtAnswer})
	d.expect(fmt.Sprintf("%s to be %s", name, confirmation), func(events wholelab.Events) bool {
		return len(events.On(name).Of(confirmation)) > 0
	})
}

func (d *driver) expectView(name string, members int) {
	d.expect(fmt.Sprintf("%s to see %d members", name, members), func(wholelab.Events) bool {
		return d.record.Events.On(name).Of(wholewire.Viewed).Last().Count == members
	})
}

// expect waits for something that no part decides. The goal completes the words "waited for".
func (d *driver) expect(goal string, done func(wholelab.Events) bool) {
	if !d.waitUpTo(responseLimit, done) && d.err == nil {
		d.record.Trouble = fmt.Sprintf("The lab waited %.0f s for %s.", responseLimit.Seconds(), goal)
		d.record.Brief = fmt.Sprintf("a member didn't respond for %.0f s", responseLimit.Seconds())
		d.err = errCutShort
	}
}

// waitUpTo waits for at most limit, and reports whether the events of the current phase have satisfied done.
func (d *driver) waitUpTo(limit time.Duration, done func(wholelab.Events) bool) bool {
	if d.err != nil {
		return false
	}
	if _, events := d.record.Current(); done(events) {
		return true
	}
	reached, err := d.watch(d.ctx, limit, done)
	d.fail(err)
	return reached
}

// host returns the member that last answered for the watched identity, and the two others.
func (d *driver) host() (host string, others []string) {
	host = d.record.Events.About(wholewire.Watched).Of(wholewire.Answered).Last().Member
	return host, allBut(host)
}

// hostedBy returns the identities that a member has started.
func (d *driver) hostedBy(name string) (ids []string) {
	for _, e := range d.record.Events.On(name).Of(wholewire.Starting) {
		ids = append(ids, e.ID)
	}
	return ids
}

// inspect ends every scene. It has the members report their hangs, and any stall that they haven't noticed yet.
func (d *driver) inspect() {
	if errors.Is(d.err, errCutShort) {
		d.err = nil
	}
	reports := func() int { return len(d.record.Events.Of(wholewire.Inspected)) }
	want := reports() + len(d.live)
	for name := range d.live {
		d.tell(name, wholewire.Command{Verb: wholewire.Inspect})
	}
	d.expect("the members' reports", func(wholelab.Events) bool { return reports() >= want })
}
