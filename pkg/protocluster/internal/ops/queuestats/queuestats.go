// Package queuestats counts the posted and scheduled calls of each method by their status, for the metrics and the dashboard.
//
// Its cost doesn't depend on the backlog. It reads up to a page of each kind's calls, which is usually all of them. If a kind
// has more, it estimates their numbers from a sample, and reads the ends of the indexes for the calls that are rare but matter:
// the parked ones, the failing ones, those that wake next, and the first of each queue. The members report the calls that are running.
//
// It also measures the projections and indexes (derived.go), and compares successive censuses to see what stands still
// (watch.go).
package queuestats

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// page is the number of calls that each read returns at most.
const page = 1000

// oldestFailing is the number of a large kind's failing calls that are read.
const oldestFailing = 100

type key struct{ kind, method string }

// A route is a sender and a receiver, between which undelayed calls keep their order.
type route struct {
	from string
	to   inspect.Identity
}

// A count is a census in progress.
type count struct {
	now       time.Time
	work      map[key]*inspect.MethodWork
	seen      map[string]bool             // by the ID with which the call was posted
	running   map[string]bool             // likewise
	blocked   map[route]bool              // by a running call
	failed    map[route]bool              // with a call that has failed, even if it is running or queued again
	large     map[string]bool             // the kinds that have more than a page
	fronts    map[*inspect.MethodWork]int // the number of calls that have been seen at the front of each queue
	estimates map[key]*[callstatus.Parked + 1]float64
	waiters   map[key][]waiter // all of them, or a sample if the kind is large
}

// Take returns the census of db, ordered by kind and method. Of a store that cannot be searched, it counts only the parked calls.
func Take(ctx context.Context, node *cluster.Cluster, db inspect.Database) ([]inspect.MethodWork, error) {
	c := &count{now: inspect.Of(node).Now(),
		work: make(map[key]*inspect.MethodWork), seen: make(map[string]bool), running: make(map[string]bool),
		large: make(map[string]bool), fronts: make(map[*inspect.MethodWork]int), estimates: make(map[key]*[callstatus.Parked + 1]float64),
		blocked: make(map[route]bool), failed: make(map[route]bool), waiters: make(map[key][]waiter)}
	kinds, err := db.Kinds(ctx, inspect.Outbox)
	if errors.Is(err, inspect.ErrUnsupported) {
		err = c.readParked(ctx, db)
	}
	reports := Ask(ctx, node, kinds...)
	for _, kind := range kinds {
		c.addRunning(kind, reports[kind])
		if err == nil {
			err = c.readKind(ctx, db, kind)
		}
	}
	if err == nil && len(c.large) > 0 {
		err = c.readLarge(ctx, db)
	}
	if err != nil || len(c.work) == 0 {
		return nil, err
	}
	pauses, err := db.Pauses(ctx)
	var all []inspect.MethodWork
	for k, w := range c.work {
		w.Estimated = c.large[k.kind]
		w.Paused = pauses.Include(k.kind, k.method)
		w.Hosted = IsHosted(node, k.kind)
		w.BehindFailures = min(c.behindFailures(k), w.ByStatus[callstatus.Blocked].Count)
		reports[k.kind].assess(w)
		w.Groups = reports[k.kind].largestGroups(ctx, node, w, c.waiters[k])
		reports[k.kind].forecast(w)
		all = append(all, *w)
	}
	slices.SortFunc(all, func(a, b inspect.MethodWork) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Method, b.Method))
	})
	return all, err
}

func (c *count) of(kind, method string) *inspect.MethodWork {
	k := key{kind, method}
	if c.work[k] == nil {
		c.work[k] = &inspect.MethodWork{Kind: kind, Method: method}
	}
	return c.work[k]
}

func (c *count) addRunning(kind string, r Report) {
	for id, a := range r.Running {
		c.running[id], c.blocked[route{a.Blocks, inspect.Identity{Kind: kind, Identity: a.Receiver}}] = true, true
		w := c.of(kind, a.Method)
		t := &w.ByStatus[callstatus.Running]
		t.Count++
		if a.For >= t.Oldest {
			t.Oldest = a.For
			w.Longest = id
			w.Receiver = a.Receiver
		}
	}
}

// add counts e, unless it has been counted before.
func (c *count) add(e *inspect.Entry) {
	id := callstatus.OriginalID(e.ID)
	if c.seen[id] {
		return
	}
	c.seen[id] = true
	w := c.of(e.To.Kind, e.Method)
	status := e.Call.Status
	failingFor := e.Call.FailingFor(c.now)
	if status == callstatus.Failing && e.Call.Failure.Since.IsZero() { // it has no retry period
		failingFor = c.now.Sub(e.Due)
	}
	if failingFor > w.FailingFor || w.Error == "" && status == callstatus.Parked {
		w.FailingFor = max(w.FailingFor, failingFor)
		w.Error = e.Call.Failure.Cause
	}
	if hasFailed := failingFor > 0 || status == callstatus.Failing || status == callstatus.Parked; hasFailed && !e.Delayed {
		c.failed[route{e.From.String(), e.To}] = true
	}
	if c.running[id] {
		return
	}
	var age time.Duration
	switch status {
	case callstatus.Queued:
		age = c.now.Sub(e.Call.Row().Queued)
		if age >= w.ByStatus[status].Oldest {
			w.FirstQueued = e.Call.Row().Queued
		}
	case callstatus.Failing:
		age = failingFor
		w.Failures = max(w.Failures, e.Call.Failures)
	default:
		age = c.now.Sub(e.Due)
	}
	t := &w.ByStatus[status]
	t.Count++
	t.Oldest = max(t.Oldest, age)
}

func (c *count) read(ctx context.Context, db inspect.Database, q inspect.Query) ([]inspect.Entry, error) {
	q.Limit = cmp.Or(q.Limit, page)
	found, err := db.Messages(ctx, q)
	for i := range found {
		e := &found[i]
		if e.Call.Status == callstatus.Ready && !e.Delayed && c.blocked[route{e.From.String(), e.To}] {
			e.Call.Status = callstatus.Blocked // the store doesn't know what is running
		}
		c.add(e)
	}
	return found, err
}

func (c *count) readKind(ctx context.Context, db inspect.Database, kind string) error {
	found, err := c.read(ctx, db, inspect.Query{To: inspect.Identity{Kind: kind}})
	if len(found) == page {
		c.large[kind] = true
		return err
	}
	for i := range found {
		c.noteWaiter(&found[i], 1)
	}
	return err
}

func (c *count) readParked(ctx context.Context, db inspect.Database) error {
	parked, err := db.Parked(ctx, page)
	for i := range parked {
		c.add(&parked[i])
	}
	return err
}

// readLarge completes the counts of the kinds that have more than a page of calls.
func (c *count) readLarge(ctx context.Context, db inspect.Database) error {
	for _, q := range []inspect.Query{{}, {Postponed: true}} {
		if _, err := c.read(ctx, db, q); err != nil {
			return err
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(c.large)) {
		if _, err := c.read(ctx, db, inspect.Query{Failing: kind, Limit: oldestFailing}); err != nil {
			return err
		}
		if err := c.readQueues(ctx, db, kind); err != nil {
			return err
		}
	}
	for _, s := range samples() {
		found, err := c.read(ctx, db, inspect.Query{IDs: s.ids})
		if err != nil {
			return err
		}
		c.extrapolate(found, s.weight(found))
	}
	for w, n := range c.fronts {
		w.ByStatus[callstatus.Queued].Count = max(w.ByStatus[callstatus.Queued].Count, n)
	}
	for k, estimates := range c.estimates {
		for status, estimate := range estimates {
			t := &c.work[k].ByStatus[status]
			t.Count = max(t.Count, int(math.Round(estimate)))
		}
	}
	return nil
}

// readQueues reads the first call of each of a kind's queues, and counts those near the front.
func (c *count) readQueues(ctx context.Context, db inspect.Database, kind string) error {
	fronts, err := db.QueueFronts(ctx, kind)
	for method, ids := range fronts {
		ids = slices.DeleteFunc(ids, func(id string) bool { return c.running[id] }) // they stay queued while they run
		if len(ids) > 0 && err == nil {
			_, err = c.read(ctx, db, inspect.Query{ID: ids[0], Limit: 1})
			c.fronts[c.of(kind, method)] = len(ids)
		}
	}
	return err
}

// minSampled is the number of calls of one method and status that a sample must have for an estimate to mean anything.
const minSampled = 5

// extrapolate lets each call of a sample stand for the given number.
func (c *count) extrapolate(sample []inspect.Entry, weight float64) {
	sampled := make(map[key]*[callstatus.Parked + 1]int)
	for i := range sample {
		e := &sample[i]
		if k := (key{e.To.Kind, e.Method}); c.large[k.kind] && !c.running[e.ID] {
			if sampled[k] == nil {
				sampled[k] = new([callstatus.Parked + 1]int)
			}
			sampled[k][e.Call.Status]++
			c.noteWaiter(e, weight)
		}
	}
	for k, counts := range sampled {
		if c.estimates[k] == nil {
			c.estimates[k] = new([callstatus.Parked + 1]float64)
		}
		for status, n := range counts {
			if n >= minSampled {
				c.estimates[k][status] += float64(n) * weight
			}
		}
	}
}
