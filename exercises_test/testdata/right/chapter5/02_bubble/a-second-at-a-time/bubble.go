// Package bubble is the exercise Virtual time.
package bubble

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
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
		gone := map[string][]int{} // the times, in seconds, at which each key was forgotten
		now := 0
		cache := open(40*time.Second, func(key string) {
			mu.Lock()
			defer mu.Unlock()
			gone[key] = append(gone[key], now)
		})
		defer cache.Close()
		cache.Put("left alone", "")
		cache.Put("read", "")
		cache.Put("written", "")
		cache.Put("dropped", "")
		time.Sleep(time.Millisecond) // avoid simultaneous events
		for range 100 {
			time.Sleep(time.Second)
			synctest.Wait()
			mu.Lock()
			now++
			second := now
			mu.Unlock()
			switch second {
			case 5:
				cache.Drop("dropped")
				synctest.Wait()
				mu.Lock()
				assert.Len(t, gone["dropped"], 1, "callbacks for the dropped key")
				mu.Unlock()
				_, kept := cache.Get("dropped")
				assert.False(t, kept, "dropped")
			case 20:
				cache.Put("written", "")
				_, kept := cache.Get("read")
				assert.True(t, kept, "read after 20 s")
			case 50:
				_, kept := cache.Get("left alone")
				assert.False(t, kept, "left alone for 50 s")
			}
		}
		synctest.Wait()
		mu.Lock()
		defer mu.Unlock()
		for key, when := range map[string]int{"left alone": 40, "read": 60, "written": 60, "dropped": 5} {
			if assert.Len(t, gone[key], 1, key) {
				assert.InDelta(t, when, gone[key][0], 1, key)
			}
		}
	})
}
