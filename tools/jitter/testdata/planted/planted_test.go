package planted

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func contend(t *testing.T, take func(*Lock) bool) {
	synctest.Test(t, func(t *testing.T) {
		var lock Lock
		var holders atomic.Int32
		var both sync.WaitGroup
		for range 2 {
			both.Go(func() {
				if take(&lock) {
					holders.Add(1)
				}
			})
		}
		both.Wait()
		if n := holders.Load(); n != 1 {
			t.Errorf("the lock has %d holders", n)
		}
	})
}

func TestStatements(t *testing.T) { contend(t, (*Lock).TakeWithStatements) }
func TestCase(t *testing.T)       { contend(t, (*Lock).TakeWithCase) }
func TestElseIf(t *testing.T)     { contend(t, (*Lock).TakeWithElseIf) }
func TestCorrect(t *testing.T)    { contend(t, (*Lock).TakeCorrectly) }

// TestOrder prints the order in which three goroutines pass a site 200 times each.
func TestOrder(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		var lock Lock
		order := make([]byte, 600)
		var all sync.WaitGroup
		for _, name := range []byte("abc") {
			all.Go(func() {
				for range 200 {
					order[lock.Step()-1] = name
				}
			})
		}
		all.Wait()
		fmt.Println(string(order))
	})
}

func TestParallel(t *testing.T) {
	finished := make(chan struct{}, 2)
	for range 2 {
		t.Run("", func(t *testing.T) {
			t.Parallel()
			defer func() { finished <- struct{}{} }()
			synctest.Test(t, func(*testing.T) { <-finished })
		})
	}
}
