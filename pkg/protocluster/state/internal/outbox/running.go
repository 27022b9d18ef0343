package outbox

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// An operator drops a call by deleting its row, and notifies no grain. Each member therefore checks that the rows of its slow
// attempts still exist. That costs nothing for a quick call or a waiting one, and reaches a handler that blocks its grain.

// Every dropCheckEvery, a member checks up to maxDropChecks attempts of a kind that have run for at least that long.
const dropCheckEvery, maxDropChecks = time.Second, 500

// runningAttempts holds the attempts of one kind whose handlers have begun, and that have not ended. It is safe for concurrent use.
type runningAttempts struct {
	mu       sync.Mutex
	attempts map[*Attempt]runningInfo
}

// runningInfo describes a running attempt.
type runningInfo struct {
	node      *cluster.Cluster // several members in one process may share a Kind
	began     time.Time
	checkedAt time.Time // when its row was last looked for; at first, began
}

func (r *runningAttempts) add(p *Attempt, node *cluster.Cluster) {
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.attempts == nil {
		r.attempts = make(map[*Attempt]runningInfo)
	}
	r.attempts[p] = runningInfo{node: node, began: now, checkedAt: now}
}

func (r *runningAttempts) remove(p *Attempt) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.attempts, p)
}

// report describes the attempts on node, for an operator or for the leader of a limit.
func (r *runningAttempts) report(node *cluster.Cluster) (all []*statepb.Attempts_Running) {
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	for p, info := range r.attempts {
		if info.node != node || len(all) >= limiter.MaxReported {
			continue
		}
		a := &statepb.Attempts_Running{Id: OriginalID(p.ID), Method: p.Method, Receiver: p.To.Identity, Age: int64(now.Sub(info.began))}
		if blocksSender := !p.Delayed && !p.stashed.Load() && p.placeholderID() == ""; blocksSender {
			a.Blocks = p.From.Kind + "/" + p.From.Identity
		}
		all = append(all, a)
	}
	return all
}

// nextToCheck returns the slow attempts on node that have gone unchecked for the longest time, and records that they are checked.
func (r *runningAttempts) nextToCheck(node *cluster.Cluster) (slow []*Attempt) {
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	for p, info := range r.attempts {
		if info.node == node && now.Sub(info.began) >= dropCheckEvery {
			slow = append(slow, p)
		}
	}

	if len(slow) > maxDropChecks {
		slices.SortFunc(slow, func(p, q *Attempt) int { return r.attempts[p].checkedAt.Compare(r.attempts[q].checkedAt) })
		slow = slow[:maxDropChecks]
	}

	for _, p := range slow {
		r.attempts[p] = runningInfo{node: node, began: r.attempts[p].began, checkedAt: now}
	}
	return slow
}

// WatchDrops interrupts the attempts on node whose calls are dropped from tables, until ctx is done.
func (k *Kind) WatchDrops(ctx context.Context, node *cluster.Cluster, tables inspect.Tables) {
	for background.Sleep(ctx, dropCheckEvery) {
		slow := k.running.nextToCheck(node)
		if len(slow) == 0 {
			continue
		}
		err := storeclient.Once(ctx, storeclient.Timeout, func(ctx context.Context) error { return interruptDropped(ctx, tables, slow) })
		if errors.Is(err, inspect.ErrUnsupported) { // only parked calls can be dropped from such a store
			return
		}
		_ = storeclient.Observe(node, err) // on error, the next check retries
	}
}

// interruptDropped interrupts those of the attempts that have no row in tables.
func interruptDropped(ctx context.Context, tables inspect.Tables, attempts []*Attempt) error {
	var ids []string
	placeholders := make([]string, len(attempts))
	for i, p := range attempts {
		ids = append(ids, p.ID)
		placeholders[i] = p.placeholderID()
		if placeholders[i] != "" {
			ids = append(ids, placeholders[i])
		}
	}

	existing, err := tables.Existing(ctx, ids)
	if err != nil {
		return err
	}

	for i, p := range attempts {
		if !slices.Contains(existing, p.ID) && !slices.Contains(existing, placeholders[i]) {
			p.InterruptDropped(placeholders[i])
		}
	}
	return nil
}
