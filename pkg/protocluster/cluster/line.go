package cluster

import (
	"container/list"
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/oneway"
)

// lines makes the calls of Send that wait for a full grain on this member take turns. Only the first in each line tries the grain's
// mailbox. Otherwise a busy sender would take all the room that appears between the others' attempts. The zero value is empty.
type lines struct {
	count atomic.Int32 // len(byGrain), which spares most calls the lock

	mu      sync.Mutex
	byGrain map[Identity]*line // none is empty
}

type line struct {
	positions list.List // of *position
	full      error     // the latest refusal
}

// A position is the position of one call in a line.
type position struct {
	element *list.Element
	turn    chan struct{} // receives once the call is first
	tries   int           // attempts since then; only the call uses it
}

// ahead returns the grain's latest refusal if other calls are ahead of d. A call that doesn't wait ignores them.
// If d is first in its line, ahead counts the attempt that follows.
func (ls *lines) ahead(d *delivery) error {
	if ls.count.Load() == 0 || d.call.noWait {
		return nil
	}
	ls.mu.Lock()
	defer ls.mu.Unlock()
	if l := ls.byGrain[d.id]; l != nil && l.positions.Front().Value != d.position {
		return l.full
	}
	if d.position != nil {
		d.position.tries++
	}
	return nil
}

// join gives d a position, unless it has one, if its attempt has failed because the grain is full.
func (ls *lines) join(d *delivery, err error) {
	if rejected, ok := errors.AsType[*actor.RejectedError](err); !ok || !errors.Is(rejected, actor.ErrMailboxFull) {
		return
	}
	ls.mu.Lock()
	defer ls.mu.Unlock()
	if ls.byGrain == nil {
		ls.byGrain = make(map[Identity]*line)
	}
	if ls.byGrain[d.id] == nil {
		ls.byGrain[d.id] = new(line)
		ls.count.Add(1)
	}

	l := ls.byGrain[d.id]
	l.full = err
	if d.position == nil {
		d.position = &position{turn: make(chan struct{}, 1)}
		d.position.element = l.positions.PushBack(d.position)
	}
}

// pause waits before the next attempt of d, which has a position.
func (ls *lines) pause(ctx context.Context, d *delivery) error {
	if d.position.tries == 0 {
		return backOff(ctx, d.until, d.failed.Tries, maxBackoff, nil, d.position.turn)
	}
	// The first in line starts its backoff over, or the grain would be idle meanwhile.
	return backOff(ctx, d.until, d.position.tries, oneway.FullPause(int(ls.count.Load())), nil, nil)
}

// leave gives up the position of d.
func (ls *lines) leave(d *delivery) {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	l := ls.byGrain[d.id]
	wasFirst := l.positions.Front() == d.position.element
	l.positions.Remove(d.position.element)

	if l.positions.Len() == 0 {
		delete(ls.byGrain, d.id)
		ls.count.Add(-1)
	} else if wasFirst {
		l.positions.Front().Value.(*position).turn <- struct{}{}
	}
}
