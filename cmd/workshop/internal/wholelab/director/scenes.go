package main

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/wholewire"
)

// The numbers of calls, by each member, that the scenes wait for.
const (
	toSettle    = 3
	beforePause = 7 // so that a zombie's count is well ahead of its successor's
)

// awake is how long a resumed member makes calls with its old view. It covers two calls that time out, because the
// first may have begun before the pause.
const awake = 4 * time.Second

// play adds a phase to the record. It returns an error only if the lab itself has failed.
func (c *cluster) play(ctx context.Context, scene wholelab.PhaseName) (err error) {
	host := c.record.Events.Of(wholewire.Answered).Last().Member

	switch scene {
	case wholelab.Start:
		c.begin(scene, "")
		err = c.join(ctx, toSettle, wholelab.Members...)
	case wholelab.Kill:
		c.begin(scene, host)
		c.kill(host)
		err = c.settle(ctx, toSettle, allBut(host))
	case wholelab.Restart:
		kill, _ := c.record.Current()
		c.begin(scene, kill.Target)
		err = c.join(ctx, beforePause, kill.Target)
	case wholelab.Pause:
		c.begin(scene, host)
		err = c.pause(ctx, host)
	}

	if errors.Is(err, errCutShort) {
		return nil
	}
	return err
}

func (c *cluster) begin(scene wholelab.PhaseName, target string) {
	phase := wholelab.Phase{Name: scene, Target: target, Began: time.Now(), First: len(c.record.Events)}
	c.record.Phases = append(c.record.Phases, phase)
}

// join starts the members that are missing from the cluster, and lets it settle.
func (c *cluster) join(ctx context.Context, calls int, names ...string) error {
	for _, name := range names {
		if err := c.start(ctx, name); err != nil {
			return err
		}
	}
	return c.settle(ctx, calls, wholelab.Members)
}

// pause holds the host until it has been replaced, and then lets it make calls before it receives the new view.
func (c *cluster) pause(ctx context.Context, host string) error {
	c.live[host].Send(wholewire.Command{Verb: wholewire.Pause, Point: wholewire.AtOnce})
	if err := c.settle(ctx, toSettle, allBut(host)); err != nil {
		return err
	}

	c.live[host].Send(wholewire.Command{Verb: wholewire.Resume})
	err := c.await(ctx, host+"'s calls to return", func(events wholelab.Events) bool {
		resumed := events.Of(wholewire.Resumed)
		calls := events.On(host).Of(wholewire.Called).After(resumed.Last().At.Add(awake))
		return len(resumed) > 0 && len(calls) > 0
	})
	if err != nil {
		return err
	}

	c.live[host].Send(wholewire.Command{Verb: wholewire.Reconnect})
	return c.await(ctx, host+" to rejoin", func(events wholelab.Events) bool {
		return isSettled(events, toSettle, wholelab.Members)
	})
}

// settle waits until the named members have settled, or are seen to have two activations.
func (c *cluster) settle(ctx context.Context, calls int, names []string) error {
	return c.await(ctx, "every member to reach one activation", func(events wholelab.Events) bool {
		return isSettled(events, calls, names) || wholelab.Judge(c.record).Summary == wholelab.Twice
	})
}

// isSettled reports whether each of the named members has a view of that size, and has had the given number of
// replies since the latest view or activation.
func isSettled(events wholelab.Events, calls int, names []string) bool {
	views := events.Of(wholewire.Viewed)
	calm := events.After(views.Last().At).After(events.FirstAnswers().Last().At)
	replies := calm.Of(wholewire.Called).Where(func(e wholewire.Event) bool { return e.Error == "" })

	for _, name := range names {
		if views.On(name).Last().Count != len(names) || len(replies.On(name)) < calls {
			return false
		}
	}
	return slices.Contains(names, calm.Of(wholewire.Answered).Last().Member)
}

func allBut(name string) []string {
	return slices.DeleteFunc(slices.Clone(wholelab.Members), func(other string) bool { return other == name })
}
