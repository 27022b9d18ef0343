package state

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
)

const (
	schedulerKind = "reminders"
	// pollEvery is how often each part of the reminders is looked at, and ahead for what is
	// due until when: a store that is slow for a second makes nothing late.
	pollEvery = time.Second
	lookahead = 2 * time.Second
	// minPollDelay is before the next look at what was missed and comes each time. It is longer
	// where the store takes long, which has others to serve.
	minPollDelay = 10 * time.Millisecond
	// maxRecent are on their way from one part, so that those that are due together do not
	// swamp the members. One that was sent longer ago than prompt does not count, for its
	// handler may hang; but with those there are mostOnWay at most.
	maxRecent, maxInFlight = 50, 500
	prompt                 = 100 * time.Millisecond
	// maxQueued of one part wait in memory for their time.
	maxQueued = 1000
	// deliveryTimeout bounds how long a virtual actor may take for a reminder.
	deliveryTimeout = 10 * time.Second
	// minRetryDelay and lastRetry are the pauses after one that failed.
	minRetryDelay, maxRetryDelay = time.Second, time.Minute
	// activateEvery is how often it is made sure that all parts are looked after, if the members
	// stay the same.
	activateEvery = 5 * time.Second
)

// Reminders returns the kind that looks after the reminders in a store, called
// "reminders". Its virtual actors share the work, and are always active while a member
// hosts it. Add it to all members that keep reminders there, or to some of them alone.
func Reminders(store Store) cluster.Kind {
	warned := new(rateLimiter)
	return cluster.NewKind(schedulerKind, actor.PropsFromProducer(func() actor.Actor { return &scheduler{store: store, warned: warned} }),
		cluster.WithBackground(keepSchedulersActive), func(k *cluster.Kind) {
			if isNil(store) {
				k.Refuse(fmt.Errorf("state: kind %q has no store; give it the one that the reminders are in", schedulerKind))
			}
		})
}

// keepSchedulersActive activates all clocks, as soon as a member is gone that had some, and after a
// restart of all members. One member does that for all.
func keepSchedulersActive(ctx context.Context, c *cluster.Cluster) {
	var watch sync.WaitGroup
	defer watch.Wait()
	watch.Go(func() {
		for range c.Views(ctx) {
			activateSchedulers(c)
		}
	})
	for background.Sleep(ctx, activateEvery) {
		activateSchedulers(c)
	}
}

func activateSchedulers(c *cluster.Cluster) {
	self, _ := c.Self()
	if hosts := c.View().Hosts(schedulerKind); len(hosts) == 0 || hosts[0].ID != self.ID {
		return
	}
	for slot := range slots {
		c.RequestFuture(cluster.Identity{Kind: schedulerKind, Identity: strconv.Itoa(slot)}, &statepb.Look{}, activateEvery)
	}
}

// scheduler looks after one part of the reminders. It reads those that are due soon, and sends
// each at its time. It waits for nobody: what becomes of a reminder comes as a message.
type scheduler struct {
	store    Store
	warned   *rateLimiter      // that this one does not answer, which all parts would say
	tasks    *background.Tasks // what it has asked others, which ends with it
	slot     int
	looking  bool
	full     bool          // there were more than it has read
	missed   bool          // one has come whose next time is over, too, and waits for a look
	pause    time.Duration // before that
	waiting  []Appointment // for their time, the earliest first
	cancel   func()        // the next ring
	held     bool          // the first one is due, and waits for those on their way
	inFlight int
	fresh    map[key]func()  // those that were sent a moment ago, and what cancels slow
	under    map[key]bool    // those that are on their way, or not settled yet
	settled  []Appointment   // to be written
	failed   map[key]failure // without a success since
}

type key struct {
	id     cluster.Identity
	name   string
	serial uint64
}

// failure is how often a reminder has failed, and when it comes again.
type failure struct {
	times int
	again time.Time
}

type (
	look struct{}      // has a clock look for what is due soon
	ring struct{}      // has it send what is due
	slow struct{ key } // has it send others though this one has not come
)

// Receive implements actor.Actor.
func (c *scheduler) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		c.tasks = background.NewTasks(ctx)
		id, _ := cluster.IdentityOf(ctx)
		slot, err := strconv.Atoi(id.Identity)
		if err != nil || slot < 0 || slot >= slots || strconv.Itoa(slot) != id.Identity {
			ctx.Respond(errNoSlot)
			ctx.Stop(ctx.Self())
			return
		}
		c.slot, c.cancel = slot, func() {}
		c.fresh, c.under, c.failed = make(map[key]func()), make(map[key]bool), make(map[key]failure)
		ctx.System().Scheduler().SendRepeatedly(0, pollEvery, ctx.Self(), look{})
	case *statepb.Look:
		ctx.Respond(&statepb.Done{})
	case look:
		c.look(ctx)
	case ring:
		c.ring(ctx)
	case slow:
		c.proceed(ctx, m.key)
	case *actor.Stopping:
		c.finish(ctx)
	case *actor.Stopped, *actor.Restarting:
		if c.tasks != nil { // it has started
			_ = c.tasks.Stop(context.WithoutCancel(ctx)) // what was asked returns when its context ends
		}
	}
}

// look writes what has been settled, and then reads what is due soon.
func (c *scheduler) look(ctx actor.Context) {
	if c.looking {
		return // the store is slow
	}
	c.looking, c.missed = true, false
	began := time.Now()
	var due []Appointment
	settled, limit := c.settled, len(c.under)+maxQueued
	c.settled = nil
	done := c.ask(ctx, func(ctx context.Context) (err error) {
		if len(settled) > 0 {
			err = c.store.Settle(ctx, settled)
		}
		if err == nil {
			due, err = c.store.Due(ctx, c.slot, time.Now().Add(lookahead), limit)
		}
		return err
	})
	ctx.ReenterAfter(done, func(v any, _ error) {
		c.looking = false
		if err := v.(outcome).err; err != nil {
			c.settled = append(settled, c.settled...) // to settle twice does no harm
			if c.warned.now() {
				ctx.System().Logger().Warn("state: the reminders wait for their store", "error", err)
			}
			return
		}
		for _, a := range settled {
			delete(c.under, keyOf(a))
		}
		now := time.Now()
		if c.pause = max(minPollDelay, 4*now.Sub(began)); c.missed {
			c.lookSoon(ctx)
		}
		maps.DeleteFunc(c.failed, func(_ key, f failure) bool { return now.Sub(f.again) > maxRetryDelay }) // they were taken back
		c.full = len(due) == limit
		// Those that are not in the store any more, or at another time, are not waited for.
		c.waiting = slices.DeleteFunc(due, func(a Appointment) bool { return c.under[keyOf(a)] })
		c.soon(ctx)
	})
}

// lookSoon has the next one come of those that were missed, without waiting for lookEvery.
func (c *scheduler) lookSoon(ctx actor.Context) {
	if !c.looking { // else it looks again after that
		ctx.System().Scheduler().SendOnce(c.pause, ctx.Self(), look{})
	}
}

// ask has f ask the store, and yields the outcome.
func (c *scheduler) ask(ctx actor.Context, f func(ctx context.Context) error) *actor.Future {
	done := ctx.System().NewFuture(0)
	c.tasks.Go("ask the store", func(ctx context.Context) { done.Complete(outcome{once(ctx, storeTimeout, f)}) })
	return done
}

type outcome struct{ err error }

func keyOf(a Appointment) key { return key{a.ID, a.Name, a.Serial} }

// soon has ring called, unless the clock ends or moves before that.
func (c *scheduler) soon(ctx actor.Context) {
	c.cancel()
	c.cancel = ctx.System().Scheduler().SendOnce(0, ctx.Self(), ring{})
}

// ring sends the reminders that are due, as long as not too many are on their way, and has
// itself called when the next one is.
func (c *scheduler) ring(ctx actor.Context) {
	c.cancel()
	c.held = false
	for len(c.waiting) > 0 {
		if wait := time.Until(c.waiting[0].Wake); wait > 0 {
			c.cancel = ctx.System().Scheduler().SendOnce(wait, ctx.Self(), ring{})
			return
		}
		if c.held = len(c.fresh) >= maxRecent || c.inFlight >= maxInFlight; c.held {
			return
		}
		c.remind(ctx, c.waiting[0])
		c.waiting = c.waiting[1:]
	}
	if c.full {
		c.look(ctx)
	}
}

// proceed does not count one any more that was sent, and sends what has waited for that.
func (c *scheduler) proceed(ctx actor.Context, sent key) {
	delete(c.fresh, sent)
	if c.held {
		c.held = false
		c.soon(ctx)
	}
}

// remind sends a reminder. It is asked for again while it is not known to have come, as
// that is what its ID is for.
func (c *scheduler) remind(ctx actor.Context, a Appointment) {
	k := keyOf(a)
	c.under[k] = true
	c.inFlight++
	c.fresh[k] = ctx.System().Scheduler().SendOnce(prompt, ctx.Self(), slow{k})
	m := &statepb.Reminder{Name: a.Name, Id: idOf(a.Serial, a.At), DueMs: a.At.UnixMilli(),
		EveryMs: a.Every.Milliseconds(), Each: a.Each}
	node, done := cluster.FromContext(ctx), ctx.System().NewFuture(0)
	c.tasks.Go("remind", func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, deliveryTimeout)
		defer cancel()
		_, err := node.Request(ctx, a.ID, m, cluster.Idempotent())
		done.Complete(outcome{err})
	})
	ctx.ReenterAfter(done, func(v any, _ error) {
		now := time.Now()
		if err := v.(outcome).err; err != nil {
			f := failure{times: c.failed[k].times + 1}
			f.again = now.Add(backoff.Delay(f.times, minRetryDelay, maxRetryDelay))
			c.failed[k], a.Wake = f, f.again
			if !errors.Is(err, errOutdated) { // then another one has been stored, or none
				ctx.System().Logger().Warn("state: a reminder has failed, and comes again",
					"identity", a.ID.String(), "name", a.Name, "error", err)
			}
		} else {
			delete(c.failed, k)
			if a = a.next(now); !a.At.IsZero() && !a.Wake.After(now) && !c.missed {
				c.missed = true
				c.lookSoon(ctx)
			}
		}
		c.settled = append(c.settled, a)
		c.inFlight--
		if stop, ok := c.fresh[k]; ok {
			stop()
		}
		c.proceed(ctx, k)
	})
}

// finish writes what has been settled, so that the next activation does not remind anew.
func (c *scheduler) finish(ctx actor.Context) {
	if len(c.settled) == 0 {
		return
	}
	settled := c.settled
	done := c.ask(ctx, func(ctx context.Context) error { return c.store.Settle(ctx, settled) })
	v, err := done.Wait(context.WithoutCancel(ctx))
	if o, ok := v.(outcome); ok {
		err = o.err
	}
	if err != nil {
		ctx.System().Logger().Warn("state: some reminders will come twice", "part", c.slot, "error", err)
	}
}

// next is what follows on a, which has come; its At is zero if that is nothing.
func (a Appointment) next(now time.Time) Appointment {
	if a.Every == 0 {
		a.At = time.Time{}
		return a
	}
	steps := time.Duration(1)
	if missed := now.Sub(a.At); !a.Each && missed > 0 {
		steps += missed / a.Every
	}
	a.At = a.At.Add(steps * a.Every)
	a.Wake = a.At
	return a
}
