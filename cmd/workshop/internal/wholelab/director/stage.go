package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/wholewire"
)

const (
	// attempts is how often a scene is played while it can't be judged.
	attempts = 3
	// responseLimit bounds the wait for a member to start, to get a view or to carry out a command.
	responseLimit = 12 * time.Second
	// callLimit is how long calls may take. It covers a new view, and the six seconds of a gate.
	callLimit = 9 * time.Second
	// progressLimit extends callLimit for as long as calls keep succeeding.
	progressLimit = 2 * time.Second
)

// playParts plays all scenes at once, and reports their records in order.
func playParts(ctx context.Context, consul string, plays []wholelab.Play, output *json.Encoder) error {
	var playing sync.WaitGroup
	defer playing.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	records := make([]chan wholelab.Record, len(plays))
	for i, play := range plays {
		records[i] = make(chan wholelab.Record, 1)
		playing.Go(func() {
			if record, err := playUntilJudged(ctx, consul, play); err != nil {
				cancel(err)
			} else {
				records[i] <- record
			}
		})
	}

	for _, next := range records {
		select {
		case record := <-next:
			if err := output.Encode(record); err != nil {
				return err
			}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

func playUntilJudged(ctx context.Context, consul string, play wholelab.Play) (record wholelab.Record, err error) {
	for attempt := range attempts {
		record, err = playOnce(ctx, consul, play, fmt.Sprint(play.Part, "/", attempt))
		if err != nil || wholelab.JudgePart(play.Part, record).Color != wholelab.Gray {
			break
		}
	}
	return record, err
}

// playOnce plays a scene on a new cluster with the given name. It returns an error only if the lab itself has failed.
func playOnce(ctx context.Context, consul string, play wholelab.Play, name string) (wholelab.Record, error) {
	script := scripts[play.Part]
	command := func(member string) (wholelab.Programs, []string) {
		setup := script.setup
		setup.Cluster = name
		setup.Kinds = script.kinds[slices.Index(wholelab.Members, member)]
		text, _ := json.Marshal(setup) //nolint:errchkjson // it has only strings and numbers
		return play.Programs, []string{"-scene", string(text)}
	}
	c, err := newCluster(ctx, consul, command, partsPlace)
	if err != nil {
		return wholelab.Record{}, err
	}
	defer c.close()

	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() { reportStalls(ctx, c.receive) })
	defer watching.Wait()
	defer cancel()

	s := &stage{cluster: c, ctx: ctx}
	s.begin(wholelab.Join, "")
	script.play(s)
	s.inspect()
	if errors.Is(s.err, errCutShort) {
		s.err = nil
	}
	return c.record, s.err
}

// reportStalls reports the time that the director loses, as a member does. A command that comes late can change what correct code does.
func reportStalls(ctx context.Context, report func(wholewire.Event)) {
	for {
		due := time.Now().Round(0).Add(pollInterval / 2) // the monotonic clock would hide a laptop's sleep
		select {
		case <-time.After(pollInterval / 2):
		case <-ctx.Done():
			return
		}
		if now := time.Now().Round(0); now.Sub(due).Abs() >= pollInterval {
			report(wholewire.Event{Kind: wholewire.Stalled, Member: "the lab", At: now, Length: now.Sub(due).Abs()})
		}
	}
}

// A stage has the steps of which the scripts are made. Once a step has failed, the later ones do nothing.
type stage struct {
	*cluster

	ctx   context.Context //nolint:containedctx // a stage lasts for one call of playOnce
	err   error           // errCutShort, or a failure of the lab
	calls int             // the required calls that the members have been told to make
}

// act begins the next act.
func (s *stage) act(scene wholelab.Scene, target string) {
	if s.err == nil {
		s.begin(scene, target)
	}
}

// launch starts members, and waits until all have the same view.
func (s *stage) launch(names ...string) {
	for _, name := range names {
		if s.err == nil {
			s.err = s.start(s.ctx, name)
		}
	}
	for name := range s.live {
		s.expectView(name, len(s.live))
	}
}

func (s *stage) tell(name string, c wholewire.Command) {
	if s.err == nil {
		s.live[name].tell(c)
	}
}

// call makes a member begin calls that must succeed.
func (s *stage) call(name string, ids ...string) {
	s.tell(name, wholewire.Command{Verb: wholewire.Call, IDs: ids})
	s.calls += len(ids)
}

// stream makes a member begin calls that may fail, one after another, and to each of ids in turn.
func (s *stage) stream(name string, ids []string, calls int, gap, timeout time.Duration) {
	if s.err == nil {
		s.tell(name, wholewire.Command{Verb: wholewire.Call, IDs: slices.Repeat(ids, calls)[:calls], Gap: gap, Timeout: timeout})
	}
}

// finishCalls waits for the calls that must succeed, and cuts the scene short unless all do.
func (s *stage) finishCalls() {
	ended := func(wholelab.Events) bool { return len(s.record.Events.Of(wholewire.Called).Required()) == s.calls }
	finished := s.allow(callLimit, ended)
	for s.err == nil && !finished && time.Since(s.record.Events.Successes().Last().At) < progressLimit {
		finished = s.allow(pollInterval, ended)
	}

	if !finished {
		for name := range s.live {
			s.tell(name, wholewire.Command{Verb: wholewire.GiveUp})
		}
		s.allow(time.Second, ended) // for their errors
	}
	if s.err == nil && len(s.record.Events.Successes()) < s.calls {
		s.err = errCutShort
	}
	s.expect("the hosts' reports", func(wholelab.Events) bool { return hasEveryAnswer(s.record.Events) })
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
func (s *stage) drop(name, dropped string, remaining int) {
	s.tell(name, wholewire.Command{Verb: wholewire.Drop, Address: s.record.Addresses[dropped]})
	s.expectView(name, remaining)
}

// strike injects a fault, and waits for the event that confirms it.
func (s *stage) strike(name string, fault wholewire.Verb, confirmation wholewire.Kind) {
	s.tell(name, wholewire.Command{Verb: fault})
	s.expect(fmt.Sprintf("%s to be %s", name, confirmation), func(events wholelab.Events) bool {
		return len(events.On(name).Of(confirmation)) > 0
	})
}

func (s *stage) expectView(name string, members int) {
	s.expect(fmt.Sprintf("%s to see %d members", name, members), func(wholelab.Events) bool {
		return s.record.Events.On(name).Of(wholewire.Viewed).Last().Count == members
	})
}

// expect waits for something that no part decides. The goal completes the words "waited for".
func (s *stage) expect(goal string, done func(wholelab.Events) bool) {
	if !s.allow(responseLimit, done) && s.err == nil {
		s.record.Trouble = fmt.Sprintf("The lab waited %.0f s for %s.", responseLimit.Seconds(), goal)
		s.err = errCutShort
	}
}

// allow waits for at most limit, and reports whether the events of the current act have satisfied done.
func (s *stage) allow(limit time.Duration, done func(wholelab.Events) bool) (reached bool) {
	if s.err != nil {
		return false
	}
	if _, events := s.record.Current(); done(events) {
		return true
	}
	reached, s.err = s.watch(s.ctx, limit, done)
	return reached
}

// host returns the member that last answered for the watched identity, and the two others.
func (s *stage) host() (host string, others []string) {
	host = s.record.Events.About(wholewire.Watched).Of(wholewire.Answered).Last().Member
	return host, allBut(host)
}

// hostedBy returns the identities that a member has started.
func (s *stage) hostedBy(name string) (ids []string) {
	for _, e := range s.record.Events.On(name).Of(wholewire.Starting) {
		ids = append(ids, e.ID)
	}
	return ids
}

// inspect ends every scene. It has the members report their hangs, and any stall that they haven't noticed yet.
func (s *stage) inspect() {
	if errors.Is(s.err, errCutShort) {
		s.err = nil
	}
	for name := range s.live {
		s.tell(name, wholewire.Command{Verb: wholewire.Inspect})
	}
	s.expect("the members' reports", func(events wholelab.Events) bool { return len(events.Of(wholewire.Inspected)) == len(s.live) })
}
