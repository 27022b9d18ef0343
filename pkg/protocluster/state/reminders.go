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
)

const (
	schedulerKind = "reminders"
	// activateEvery is how often the schedulers are reactivated while the view is unchanged.
	activateEvery = 5 * time.Second
)

// Reminders returns the kind, named "reminders", that delivers the reminders in store. Add
// it to some or all of the members. Its virtual actors share the work and stay active as
// long as any member hosts the kind.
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
	warned := new(rateLimiter)
	props := actor.PropsFromProducer(func() actor.Actor { return &scheduler{store: store, warned: warned} })
	k := cluster.NewKind(kind, props, cluster.WithBackground(func(ctx context.Context, c *cluster.Cluster) {
		key := &servedStore{c, store}
		served.Store(key, nil)
		defer served.Delete(key)
		keepSchedulersActive(ctx, c, kind)
	}))
	if isNil(store) {
		k.Refuse(fmt.Errorf("state: kind %q has a nil store; pass the store that holds the reminders", kind))
	}
	return k
}

// keepSchedulersActive activates the schedulers at startup and whenever the view changes,
// because a departed member may have hosted some of them.
func keepSchedulersActive(ctx context.Context, c *cluster.Cluster, kind string) {
	var watch sync.WaitGroup
	defer watch.Wait()
	watch.Go(func() {
		for range c.Views(ctx) {
			activateSchedulers(c, kind)
		}
	})
	for background.Sleep(ctx, activateEvery) {
		activateSchedulers(c, kind)
	}
}

// activateSchedulers pings every scheduler if this member is the kind's first host.
func activateSchedulers(c *cluster.Cluster, kind string) {
	self, _ := c.Self()
	if hosts := c.View().Hosts(kind); len(hosts) == 0 || hosts[0].ID != self.ID {
		return
	}
	for slot := range slots {
		c.RequestFuture(cluster.Identity{Kind: kind, Identity: strconv.Itoa(slot)}, &statepb.Look{}, activateEvery)
	}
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

// warnIfStoreNotServed warns if the member hosts schedulers, but none for the kind's store.
func (a *activation) warnIfStoreNotServed() {
	other := false
	for key := range served.Range {
		if s := key.(*servedStore); s.node == a.node {
			if !reflect.ValueOf(a.store).Comparable() || s.store == a.store {
				return
			}
			other = true
		}
	}
	if other {
		a.warnOnce("state: this member delivers reminders from a different store than the kind uses; unless another member" +
			" covers the kind's database, add state.NamedReminders for it")
	}
}
