// Package bubble is the exercise Virtual time.
package bubble

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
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
		told := make(chan string)
		cache := open(40*time.Second, func(key string) { told <- key })
		defer func() {
			go func() {
				for range told { // unblock any remaining callbacks
				}
			}()
			cache.Close()
			close(told)
		}()
		next := func(within time.Duration, want string) {
			t.Helper()
			got := "nothing"
			select {
			case got = <-told:
			case <-time.After(within):
			}
			require.Equal(t, want, got, "next key forgotten within %v", within)
		}
		cache.Put("dropped", "")
		go cache.Drop("dropped") // Drop may block until its callback is received
		next(time.Millisecond, "dropped")

		cache.Put("used", "")
		cache.Put("idle", "")
		_, dropped := cache.Get("dropped")
		require.False(t, dropped, "dropped is cached")
		time.Sleep(39 * time.Second)
		_, used := cache.Get("used")
		next(2*time.Second, "idle")
		_, idle := cache.Get("idle")
		require.True(t, used && !idle, "used is cached: %v, idle is cached: %v", used, idle)
		next(36*time.Second, "nothing")
		next(5*time.Second, "used")
		cache.Put("written", "")
		next(39*time.Second, "nothing")
		cache.Put("written", "")
		next(39*time.Second, "nothing")
	})
}
