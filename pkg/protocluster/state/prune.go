package state

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storecall"
)

// A Pruner is an [EffectStore] that can delete the records of identities that hold nothing. Its Save and Erase
// methods must honor Change.Claimed.
type Pruner interface {
	// Prune looks at up to limit records of kind whose identities are greater than after, in byte order. It deletes
	// each one that has no state, events, reminders or replies, and that was created and last changed at least idle
	// ago. That must be atomic with respect to the identity's saves. It returns the last identity that it looked
	// at, or "" if there was none.
	Prune(ctx context.Context, kind, after string, idle time.Duration, limit int) (last string, err error)
}

// Deleting a record forgets its version and its fencing token. An earlier activation still cannot save, because its
// changes are Claimed, and only its own load could store its token again. A current one fails its next save in the same
// way, and the cluster retries the call on a new activation. An eventual kind has no tokens, so it keeps its records.
const (
	// pruneIdle covers what Claimed doesn't: a load that is delayed in the network, and a paused member without the edition.
	pruneIdle = 24 * time.Hour
	// A pass over a kind begins every pruneEvery, and pauses for prunePause after each page.
	pruneEvery, prunePause = 6 * time.Hour, 100 * time.Millisecond
	prunePage              = 1000
	// prunePoll is how often a member checks whether a pass is due, or resumes one that has failed.
	prunePoll = time.Minute
)

// prune deletes the empty records of kind while node is its first host, until ctx is done.
func prune(ctx context.Context, node *cluster.Cluster, kind string, store Pruner) {
	var after string
	var due time.Time
	for pause := prunePoll; background.Sleep(ctx, pause); {
		pause = prunePoll
		strict := inspect.Of(node).StatusOf(inspect.Identity{Kind: kind}).Strict
		if !strict || time.Now().Before(due) || !isFirstHost(node, kind) {
			continue
		}
		var last string
		err := storecall.Once(ctx, storecall.Timeout, func(ctx context.Context) (err error) {
			last, err = store.Prune(ctx, kind, after, pruneIdle, prunePage)
			return err
		})
		switch {
		case ctx.Err() != nil:
		case err != nil:
			node.System().Logger().Warn("state: failed to delete the rows of identities that hold nothing", "kind", kind, "error", err)
		case last == "":
			after, due = "", time.Now().Add(pruneEvery)
		default:
			after, pause = last, prunePause
		}
	}
}
