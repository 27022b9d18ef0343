package link

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
)

// cacheFixture is a cache together with its backing map.
type cacheFixture struct {
	*routeCache

	routes  map[string]route
	lookUps int
}

func (b *cacheFixture) find(address string) route {
	return b.routeCache.find(address, func(address string) route {
		b.lookUps++
		return b.routes[address]
	})
}

// addresses returns n addresses that all share a cache slot or all have different ones.
func (b *cacheFixture) addresses(n int, onePlace bool) []string {
	var all []string
	for port := 8000; len(all) < n; port++ {
		address := fmt.Sprint("10.0.0.1:", port)
		same := func(other string) bool { return b.slot(address) == b.slot(other) }
		if all == nil || onePlace == slices.ContainsFunc(all, same) {
			all = append(all, address)
		}
	}
	return all
}

func TestRouteCache_CachesUntilChange(t *testing.T) {
	one, other := route{link: new(Link)}, route{accepted: new(session)}
	b := &cacheFixture{routeCache: newRouteCache(), routes: make(map[string]route)}
	addresses := b.addresses(2, false)
	near, far := addresses[0], addresses[1]
	b.routes[near] = one
	check := func(what, address string, want route, lookUps int) {
		t.Helper()
		if got := b.find(address); got != want || b.lookUps != lookUps {
			t.Errorf("%s: %v after %d lookups, want %v after %d", what, got, b.lookUps, want, lookUps)
		}
	}
	check("the first time", near, one, 1)
	check("the second time", near, one, 1)
	check("missing address", far, route{}, 2)
	check("missing address again", far, route{}, 2)
	b.routes[far] = other
	b.invalidate()
	check("after a change", far, other, 3)
	check("the other after a change", near, one, 4)
	check("cached again", far, other, 4)
}

// Colliding addresses get the right results, and the first one keeps the slot.
func TestRouteCache_Collisions(t *testing.T) {
	b := &cacheFixture{routeCache: newRouteCache(), routes: make(map[string]route)}
	rivals := b.addresses(3, true)
	for _, address := range rivals {
		b.routes[address] = route{link: new(Link)}
	}
	for range 2 {
		for _, address := range rivals {
			if got := b.find(address); got != b.routes[address] {
				t.Errorf("lookup of %s returned another address's entry", address)
			}
		}
	}
	if b.lookUps != 5 {
		t.Errorf("%d lookups, want 5: one for the first address and two for each other", b.lookUps)
	}
}

// No reader sees a stale entry after a change has completed.
func TestRouteCache_Race(t *testing.T) {
	r := newRouteCache()
	var mu sync.Mutex
	links := make([]Link, 200)
	now := &links[0]
	lookUp := func(string) route {
		mu.Lock()
		defer mu.Unlock()
		return route{link: now}
	}
	var done atomic.Int64 // completed changes
	number := make(map[*Link]int64)
	for i := range links {
		number[&links[i]] = int64(i)
	}
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() {
			for done.Load() < int64(len(links)-1) {
				least := done.Load()
				if got := number[r.find("10.0.0.1:8090", lookUp).link]; got < least {
					t.Errorf("got the entry from change %d after change %d", got, least)
					return
				}
			}
		})
	}
	for i := range links[1:] {
		mu.Lock()
		now = &links[i+1]
		r.invalidate()
		mu.Unlock()
		done.Store(int64(i + 1))
	}
	all.Wait()
}
