package activation

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

// maxUnstarted is the number of identities in each generation of an unstarted.
const maxUnstarted = 2048

// unstarted remembers for operators why identities have failed to start, until they do start or many
// others have failed. The zero value is ready to use, and it is safe for concurrent use.
type unstarted struct {
	used atomic.Bool // lets successful starts skip the lock

	mu           sync.Mutex
	newer, older map[Identity]inspect.StartFailure
}

func (u *unstarted) add(id Identity, cause error) {
	times, text := u.of(id).Times+1, fmt.Sprintf("%.1000v", cause)
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.newer == nil || len(u.newer) >= maxUnstarted {
		u.newer, u.older = make(map[Identity]inspect.StartFailure), u.newer
	}
	u.newer[id] = inspect.StartFailure{Times: times, Last: time.Now(), Error: text}
	u.used.Store(true)
}

func (u *unstarted) remove(id Identity) {
	if !u.used.Load() {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.newer, id)
	delete(u.older, id)
}

func (u *unstarted) of(id Identity) inspect.StartFailure {
	u.mu.Lock()
	defer u.mu.Unlock()
	if failure, ok := u.newer[id]; ok {
		return failure
	}
	return u.older[id]
}

// Status describes id for an operator.
func (t *Table) Status(id inspect.Identity) inspect.Status {
	s := inspect.Status{Failure: t.Failures.unstarted.of(Identity(id))}
	t.mu.Lock()
	a := t.active[Identity(id)]
	if s.Starting = a != nil && a.pid == nil; s.Starting {
		s.Queued = len(a.waiting)
	}
	t.mu.Unlock()
	if a != nil && !s.Starting {
		s.Queued = t.System.Internal(bridge.Key{}).Queued(a.pid)
	}
	return s
}
