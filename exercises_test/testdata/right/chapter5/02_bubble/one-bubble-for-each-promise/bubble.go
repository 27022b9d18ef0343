// Package bubble is the exercise Virtual time.
package bubble

import (
	"slices"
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
	next := func(forgotten <-chan string) string {
		select {
		case key := <-forgotten:
			return key
		case <-time.After(time.Hour):
			return "nothing"
		}
	}
	for name, check := range map[string]func(t *testing.T, c Cache, forgotten <-chan string){
		"idle entries expire on time": func(t *testing.T, c Cache, forgotten <-chan string) {
			c.Put("a", "")
			time.Sleep(30 * time.Second)
			c.Put("a", "")
			c.Put("b", "")
			began := time.Now()
			keys := []string{next(forgotten)}
			first := time.Since(began)
			keys = append(keys, next(forgotten))
			if took := time.Since(began); first < 40*time.Second || took > 41*time.Second {
				t.Errorf("forgotten after %v", took)
			}
			if slices.Sort(keys); !slices.Equal(keys, []string{"a", "b"}) {
				t.Errorf("forgotten: %v", keys)
			}
			if _, kept := c.Get("a"); kept {
				t.Error("the entry is still cached")
			}
		},
		"use resets the timeout": func(t *testing.T, c Cache, forgotten <-chan string) {
			c.Put("a", "")
			c.Put("b", "")
			time.Sleep(30 * time.Second)
			c.Get("a")
			began := time.Now()
			if first, second := next(forgotten), next(forgotten); first != "b" || second != "a" {
				t.Errorf("%s expired before %s", first, second)
			}
			if took := time.Since(began); took < 40*time.Second {
				t.Errorf("forgotten %v after its last use", took)
			}
		},
		"dropped entries are reported": func(t *testing.T, c Cache, forgotten <-chan string) {
			c.Put("a", "")
			began := time.Now()
			c.Drop("a")
			_, kept := c.Get("a")
			if key := next(forgotten); kept || key != "a" || time.Since(began) > 0 {
				t.Errorf("forgotten: %s, after %v", key, time.Since(began))
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				forgotten := make(chan string, 100)
				c := open(40*time.Second, func(key string) { forgotten <- key })
				check(t, c, forgotten)
				time.Sleep(2 * time.Minute)
				c.Close()
				if len(forgotten) > 0 {
					t.Errorf("%s was reported again", <-forgotten)
				}
			})
		})
	}
}
