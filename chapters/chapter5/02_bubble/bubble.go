// Package bubble is the exercise Virtual time: testing timeouts in virtual time.
package bubble

import (
	"testing"
	"time"

	"github.com/protocluster/workshop/chapters/todo"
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
	t.Fatal(todo.Error("5.2"))
}
