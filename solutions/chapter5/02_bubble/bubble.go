// Package bubble is the exercise Virtual time: testing timeouts in virtual time.
package bubble

import (
	"sync"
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

// TestCache checks that a cache with a 40-second idle timeout behaves as [Open] and
// [Cache] describe: unused entries expire and are reported once, and entries in use are
// kept. It must run in milliseconds of real time.
func TestCache(t *testing.T, open Open) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		forgotten := map[string]int{}
		cache := open(40*time.Second, func(key string) {
			mu.Lock()
			defer mu.Unlock()
			forgotten[key]++
		})
		defer cache.Close()
		expect := func(want map[string]int) {
			t.Helper()
			synctest.Wait()
			mu.Lock()
			defer mu.Unlock()
			require.Equal(t, want, forgotten, "calls to forgotten, by key")
		}
		cache.Put("used", "1")
		cache.Put("idle", "2")
		cache.Put("dropped", "3")
		cache.Drop("dropped")
		if _, kept := cache.Get("dropped"); kept {
			t.Fatal("dropped is still cached")
		}
		expect(map[string]int{"dropped": 1})

		time.Sleep(39 * time.Second)
		value, kept := cache.Get("used")
		require.True(t, kept && value == "1", "Get(used) = %q, %v", value, kept)

		time.Sleep(39 * time.Second) // now at 78s; "used" was last read at 39s
		expect(map[string]int{"dropped": 1, "idle": 1})
		_, kept = cache.Get("idle")
		require.False(t, kept, "idle was reported as forgotten but is still cached")

		time.Sleep(3 * time.Second)
		expect(map[string]int{"dropped": 1, "idle": 1, "used": 1})

		for range 2 {
			cache.Put("rewritten", "4")
			time.Sleep(39 * time.Second)
		}
		if _, kept := cache.Get("rewritten"); !kept {
			t.Fatal("rewritten expired 39s after its second Put")
		}
	})
}
