package limiter

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/storerow"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file stores the checkpoint of a limited or paused method: when its last call started, and when its last pause ended. The
// leader needs both to keep a slow rate, and to discount a pause, after every member has restarted.

// RecordKind is the kind under which each method's checkpoint and semaphore are stored, as the state of identities such as "order/Charge"
// and "order/Charge/permits". No member hosts it. Every store can hold such a state, so it needs no migration.
const RecordKind = "protocluster.queue"

// minCheckpointInterval is the shortest interval between a method's starts for which the checkpoint has the last start. At a faster
// rate, one early start during a deploy doesn't matter, and isn't worth a second write for each call.
const minCheckpointInterval = time.Second

// A checkpoint is what the leader must still know about a method after every member has restarted. Its JSON is a stored format.
type checkpoint struct {
	LastStart time.Time `json:"lastStart,omitzero"`
	Paused    bool      `json:"paused,omitempty"`
	Resumed   time.Time `json:"resumed,omitzero"` // when a queue runner last saw a pause end

	version uint64 // of the stored state
}

func (m *method) checkpointID() cluster.Identity {
	return cluster.Identity{Kind: RecordKind, Identity: m.kind + "/" + m.name}
}

// loadCheckpoint returns an empty checkpoint if it fails. A wrapped store may know only the program's own kinds.
func (m *method) loadCheckpoint(ctx context.Context) (r checkpoint) {
	var stored driver.Record
	_ = m.callStore(ctx, func(ctx context.Context) (err error) {
		stored, err = m.backend.Store.Load(ctx, m.checkpointID(), actor.Token{})
		return err
	})
	err := json.Unmarshal(stored.State.JSON, &r) // fails if there is none
	if fromWrongClock := r.LastStart.Sub(m.now()) > time.Minute; err != nil || fromWrongClock {
		r = checkpoint{}
	}
	r.version = stored.Version
	return r
}

// updateCheckpoint stores r if lastStart or paused changes it. It returns false if another leader has changed the stored checkpoint.
// It ignores other errors, because the queue runner can work without a checkpoint.
func (m *method) updateCheckpoint(ctx context.Context, r *checkpoint, lastStart time.Time, paused bool) bool {
	was := *r
	isNewStart := lastStart.Sub(r.LastStart) >= minCheckpointInterval/2 // members report slightly different times for one start
	hasSlowRate := m.limit.Interval() >= minCheckpointInterval
	if isNewStart && hasSlowRate {
		r.LastStart = lastStart
	}

	r.Paused = paused
	if was.Paused && !paused {
		r.Resumed = m.now()
	}
	if r.LastStart.Equal(was.LastStart) && r.Paused == was.Paused {
		return true
	}

	err := m.callStore(ctx, func(ctx context.Context) error {
		data, err := json.Marshal(r)
		if err != nil {
			return err
		}
		return storerow.Save(ctx, m.backend.Store, m.checkpointID(), r.version, data)
	})
	if err == nil {
		r.version++
	}
	return !errors.Is(err, driver.ErrStale)
}
