package planted

import (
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
