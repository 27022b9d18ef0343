package state

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/logs"
)

const (
	schedulerKind = "reminders"
	// activateEvery is how often the schedulers are reactivated while the view is unchanged.
	activateEvery = 5 * time.Second
)

// Reminders returns the kind, named "reminders", that delivers the reminders in store. Add
// it to some or all of the members. Its virtual actors share the work and stay active as
// long as any member hosts the kind. It also sweeps the outbox for messages that are delayed
// or whose receiver was not notified (see [Post]), and deletes expired replies (see
// [Deduplicate]).
//
// It delivers only reminders of kinds that the cluster hosts, so services with different
// kinds can share a database.
func Reminders(store Store) cluster.Kind { return newSchedulerKind(schedulerKind, store) }

// NamedReminders is like [Reminders], but names the kind "reminders-" + name. A cluster that
// keeps reminders in several databases needs one such kind for each additional database.
func NamedReminders(name string, store Store) cluster.Kind {
	return newSchedulerKind(schedulerKind+"-"+name, store)
}

func newSchedulerKind(kind string, store Store) cluster.Kind {
	warned := new(logs.Throttle)
	props := actor.PropsFromProducer(func() actor.Actor { return &scheduler{store: store, warned: warned} })
	props = props.With(actor.WithValue(inspect.Scheduler{}, true))
	k := cluster.NewKind(kind, props, cluster.WithBackground(func(ctx context.Context, c *cluster.Cluster) {
		key := &servedStore{c, store}
		served.Store(key, nil)
		defer served.Delete(key)
		inspect.Of(c).AddDatabase(kind, database{store})
		var sweeping sync.WaitGroup
		defer sweeping.Wait()
		if s := newSweeper(c, kind, store); s.store.EffectStore != nil {
			sweeping.Go(func() { s.run(ctx) })
		}
		keepActive(ctx, c, kind, slots)
	}))
	if isNil(store) {
		k.Refuse(fmt.Errorf("state: kind %q has a nil store; pass the store that holds the reminders", kind))
	}
	return k
}

// keepActive activates the identities 0 to n-1 of kind at startup and whenever the view
// changes, because a departed member may have hosted some of them.
func keepActive(ctx context.Context, c *cluster.Cluster, kind string, n int) {
	activate := func() {
		if !isFirstHost(c, kind) {
			return
		}
		for i := range n {
			c.RequestFuture(cluster.Identity{Kind: kind, Identity: strconv.Itoa(i)}, &statepb.Look{}, activateEvery)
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

func hostsSchedulers(m cluster.Member) bool {
	return slices.ContainsFunc(m.Kinds, func(kind string) bool {
		return kind == schedulerKind || strings.HasPrefix(kind, schedulerKind+"-")
	})
}

// served is the set of *servedStore for the running members in this process. It is used only
// for a warning, and is global because one kind cannot inspect the configuration of another.
var served sync.Map //nolint:gochecknoglobals // see above

type servedStore struct {
	node  *cluster.Cluster
	store Store
}

// warnIfNotServed warns if the cluster seems to lack a Reminders kind for the kind's store.
func (sc *storeClient) warnIfNotServed() {
	if !slices.ContainsFunc(sc.node.View().Members, hostsSchedulers) {
		sc.warnOnce("state: no member delivers reminders, sweeps the outbox or deletes expired replies;" +
			" add the kind returned by state.Reminders to the members")
	} else if sc.storeChecked.Allow(warnEvery) {
		time.AfterFunc(pollEvery, sc.warnIfStoreNotServed) // a member that has just joined may not be in served yet
	}
}

// warnIfStoreNotServed warns if the member hosts schedulers, but none for the kind's store.
func (sc *storeClient) warnIfStoreNotServed() {
	other := false
	for key := range served.Range {
		if s := key.(*servedStore); s.node == sc.node {
			if !reflect.ValueOf(sc.store).Comparable() || s.store == sc.store {
				return
			}
			other = true
		}
	}
	if other {
		sc.warnOnce("state: this member delivers reminders from a different store than the kind uses; unless another member" +
			" covers the kind's database, add state.NamedReminders for it")
	}
}
