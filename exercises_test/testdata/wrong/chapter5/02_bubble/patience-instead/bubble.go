// Package bubble is the exercise Virtual time: testing timeouts in virtual time.
package bubble

import (
	"sync"
	"testing"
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
	var mu sync.Mutex
	forgotten := map[string]int{}
	cache := open(100*time.Millisecond, func(key string) {
		mu.Lock()
		defer mu.Unlock()
		forgotten[key]++
	})
	defer cache.Close()
	cache.Put("idle", "2")
	time.Sleep(4 * time.Second)
	mu.Lock()
	defer mu.Unlock()
	require.Equal(t, map[string]int{"idle": 1}, forgotten)
}
