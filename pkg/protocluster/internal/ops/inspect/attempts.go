package inspect

import (
	"maps"
	"sync"
)

// Attempts counts the finished attempts at the calls of each limited method. The zero value is ready to use.
type Attempts struct {
	mu       sync.Mutex
	byMethod map[KindMethod]Outcomes
}

// A KindMethod identifies a method of a kind.
type KindMethod struct{ Kind, Method string }

// Outcomes holds the numbers of attempts that have succeeded, and that have failed with an error that allows a retry.
type Outcomes struct{ Succeeded, Failed uint64 }

// Add adds more to the outcomes of m.
func (a *Attempts) Add(m KindMethod, more Outcomes) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byMethod == nil {
		a.byMethod = make(map[KindMethod]Outcomes)
	}
	sum := a.byMethod[m]
	a.byMethod[m] = Outcomes{sum.Succeeded + more.Succeeded, sum.Failed + more.Failed}
}

// ByMethod returns the outcomes so far.
func (a *Attempts) ByMethod() map[KindMethod]Outcomes {
	a.mu.Lock()
	defer a.mu.Unlock()
	return maps.Clone(a.byMethod)
}
