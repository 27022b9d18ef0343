// Package bubble is the exercise Virtual time.
package bubble

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// Cache stores values for as long as they are in use.
type Cache interface {
	// Put stores value under key.
	Put(key, value string)
	// Get returns the value for key, and reports whether there is one. It counts as a
	// use.
	Get(key string) (value string, kept bool)
	// Drop removes key immediately, even if it is in use.
	Drop(key string)
	// Close shuts down the cache and stops its goroutines.
	Close()
}

// Open returns a new cache. An entry expires within one second after it has gone without
// a Put or Get for the duration idle. The cache calls forgotten once for each expired
// key, from its own goroutine, and once for each dropped key, possibly before Drop
// returns.
type Open func(idle time.Duration, forgotten func(key string)) Cache

// TestCache checks that a cache follows its contract.
func TestCache(t *testing.T, open Open) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var happened []string
		note := func(what string) {
			mu.Lock()
			defer mu.Unlock()
			happened = append(happened, what)
		}
		cache := open(40*time.Second, func(key string) { note("forgets " + key) })
		time.Sleep(time.Millisecond) // offset the test from the cache's sweeps
		cache.Put("a", "A")
		time.Sleep(35 * time.Second)
		cache.Put("a", "A")
		for range 4 {
			time.Sleep(35 * time.Second)
			value, kept := cache.Get("a")
			note(fmt.Sprint(value, kept))
		}
		cache.Put("b", "B")
		cache.Drop("b")
		synctest.Wait()
		if _, kept := cache.Get("b"); !kept {
			note("no time has passed")
		}
		time.Sleep(20 * time.Second)
		cache.Put("c", "C")
		time.Sleep(19 * time.Second)
		note("39 s after a was used")
		for _, what := range []string{"41.5 s", "20 s later"} {
			time.Sleep(2500 * time.Millisecond)
			synctest.Wait()
			note(what)
			time.Sleep(17500 * time.Millisecond)
		}
		_, a := cache.Get("a")
		_, c := cache.Get("c")
		note(fmt.Sprint(a, c))
		cache.Close()
		want := []string{"Atrue", "Atrue", "Atrue", "Atrue", "forgets b", "no time has passed", "39 s after a was used", "forgets a", "41.5 s", "forgets c", "20 s later", "false false"}
		if !slices.Equal(happened, want) {
			t.Errorf("events:\n%q\nwant:\n%q", happened, want)
		}
	})
}
