package state

import (
	"encoding/binary"
	"errors"
	"hash/fnv"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// A posted message that is handled in several steps stays in the outbox until the last one. So that
// another attempt does not apply the changes of the earlier steps again, each of them stores its
// position, in a Reply whose key is derived from the message's ID.

const (
	// progressType is the Payload.Type of such a Reply. Its data has eight bytes for each position.
	progressType = "progress"
	// progressRetention has to outlast a parked message. The last step ends it.
	progressRetention = 10 * 365 * 24 * time.Hour
)

var errCannotRepeat = errors.New("an earlier attempt saved some changes, and this one could not undo its copy of them;" +
	" don't modify values with unexported fields before Save or a continuation")

// A position identifies a step among those of its message, in every attempt that takes the same
// course.
type position struct {
	parent  *position // of the step that started the continuation or stashed the message
	index   int       // among the parent's continuations
	saves   int       // calls to Save so far
	started int       // continuations so far
	name    uint64    // hash of the above; set when a step ends
}

// child returns the position of a continuation that p starts, or nil if p is nil.
func (p *position) child() *position {
	if p == nil {
		return nil
	}
	p.started++
	return &position{parent: p, index: p.started}
}

// end names the step at p.
func (p *position) end(end commit.End) {
	var parent uint64
	if p.parent != nil {
		parent = p.parent.name
	}
	h := fnv.New64a()
	for _, n := range [...]uint64{parent, uint64(p.index), uint64(p.saves), uint64(p.started), uint64(end)} {
		_, _ = h.Write(binary.BigEndian.AppendUint64(make([]byte, 0, 8), n)) // never fails
	}
	p.name = h.Sum64()
}

// handlerPosition returns the position of the handler's next run in this attempt.
func (p *posted) handlerPosition() *position {
	p.handler = &position{parent: p.handler}
	return p.handler
}

func (p *posted) progressKey() string { return digest([]byte("\xff" + p.ID)) } // no idempotency key has that byte

// hasSaved reports whether an earlier attempt at p has saved the step s.
func (p *posted) hasSaved(s *step, facts commit.Step, replies *replyTable) (bool, error) {
	at := s.position
	if at.parent == nil && at.saves == 0 && facts.End == commit.Returned && !facts.Pending {
		return false, nil // the only step
	}
	if !p.loaded {
		stored, err := replies.read(s.ctx, p.progressKey())
		if err != nil {
			return false, err
		}
		p.progress, p.loaded = stored.Payload.Data, true
	}
	name := binary.BigEndian.AppendUint64(nil, at.name)
	for saved := range slices.Chunk(p.progress, len(name)) {
		if slices.Equal(saved, name) {
			return true, nil
		}
	}
	return false, nil
}

// record adds to c that the step at the given position is saved, or that p is consumed.
func (p *posted) record(c *changes, record commit.Record, at *position) {
	if record == commit.Progress {
		p.progress = binary.BigEndian.AppendUint64(slices.Clip(p.progress), at.name)
		c.replies = append(c.replies, Reply{Key: p.progressKey(), Payload: Payload{progressType, p.progress},
			Expires: time.Now().Add(progressRetention).Truncate(time.Millisecond)})
		return
	}
	if c.consumed = append(c.consumed, p.ID); len(p.progress) > 0 {
		c.replies = append(c.replies, Reply{Key: p.progressKey(), Expires: time.Now().Truncate(time.Millisecond)})
	}
}
