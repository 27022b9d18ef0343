package state

import (
	"context"
	"fmt"
	"reflect"
	"strconv"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/sweep"
)

const (
	schedulerKind = "reminders"
	// activateEvery is how often the schedulers are reactivated while the view is unchanged.
	activateEvery = 5 * time.Second
)

// Reminders returns the kind, named "reminders", that delivers the reminders in store. It also sweeps
// the outbox for messages that are delayed or whose receiver was not notified (see [Post]), and deletes
// expired replies (see [Deduplicate]).
//
// Most programs don't need it, because a member does all of that by itself for the stores of its kinds.
// Add it to choose which members deliver the reminders. A member that hosts it or [NamedReminders] starts
// no delivery of its own, so register one of them for each database.
//
// It delivers only reminders of kinds that the cluster hosts, so services with different
// kinds can share a database.
func Reminders(store Store) cluster.Kind { return newSchedulerKind(schedulerKind, store, nil) }

// NamedReminders is like [Reminders], but names the kind "reminders-" + name. A cluster that
// hosts Reminders needs one such kind for each additional database.
func NamedReminders(name string, store Store) cluster.Kind {
	return newSchedulerKind(schedulerKind+"-"+name, store, nil)
}

// newSchedulerKind returns a kind that delivers the given share of the reminders in store, or all of
// them if share is nil.
func newSchedulerKind(kind string, store Store, share *share) cluster.Kind {
	warned := new(logs.Throttle)
	props := actor.PropsFromProducer(func() actor.Actor { return &scheduler{store: store, share: share, warned: warned} })
	props = props.With(actor.WithValue(inspect.Scheduler{}, true))
	needed := func(context.Context) []int { return allSlots() }
	if share != nil {
		needed = func(ctx context.Context) []int { return slotsInUse(ctx, store) }
	}
	k := cluster.NewKind(kind, props, cluster.WithBackground(func(ctx context.Context, c *cluster.Cluster) {
		inspect.Of(c).AddDatabase(kind, database{store})
		var sweeping sync.WaitGroup
		defer sweeping.Wait()
		sweeping.Go(func() { sweepStore(ctx, c, kind, store) })
		keepActive(ctx, c, kind, needed)
	}))
	if isNil(store) {
		k.Refuse(fmt.Errorf("state: kind %q has a nil store; pass the store that holds the reminders", kind))
	}
	return k
}

func allSlots() []int {
	all := make([]int, slots)
	for slot := range all {
		all[slot] = slot
	}
	return all
}

// keepActive activates the needed identities of kind at startup and whenever the view
// changes, because a departed member may have hosted some of them.
func keepActive(ctx context.Context, c *cluster.Cluster, kind string, needed func(context.Context) []int) {
	activate := func() {
		if !isFirstHost(c, kind) {
			return
		}
		for _, i := range needed(ctx) {
			sweep.Nudge(c, cluster.Identity{Kind: kind, Identity: strconv.Itoa(i)})
		}
	}
	var watch sync.WaitGroup
	defer watch.Wait()
	watch.Go(func() {
		for range c.Views(ctx) {
			activate()
		}
	})
	for background.Sleep(ctx, activateEvery) {
		activate()
	}
}

// isFirstHost reports whether c is the first of the members that host kind.
func isFirstHost(c *cluster.Cluster, kind string) bool {
	self, _ := c.Self()
	hosts := c.View().Hosts(kind)
	return len(hosts) > 0 && hosts[0].ID == self.ID
}

// warnIfNotServed warns if the member's Reminders kind is for another store than the kind's.
func (sc *storeClient) warnIfNotServed() {
	if sc.storeChecked.Allow(warnEvery) {
		time.AfterFunc(pollEvery, sc.warnIfStoreNotServed) // a member that has just joined may not have listed its databases yet
	}
}

// warnIfStoreNotServed warns if the member hosts schedulers, but none for the kind's store.
func (sc *storeClient) warnIfStoreNotServed() {
	other := false
	for _, served := range inspect.Of(sc.node).Databases() {
		if d, ok := served.(database); ok {
			if !reflect.ValueOf(sc.store).Comparable() || d.store == sc.store {
				return
			}
			other = true
		}
	}
	if other {
		sc.warnOnce("state: this member delivers reminders from a different store than the kind uses; unless another member" +
			" covers the kind's database, add state.NamedReminders for it, or register no such kinds at all")
	}
}
