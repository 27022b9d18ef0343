package automanaged

import (
	"context"
	"encoding/json"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	askEvery     = 500 * time.Millisecond // interval between requests for a missing list of kinds
	maxNoteSize  = 8 * maxKinds           // JSON escapes one byte as at most six
	maxStateSize = 1 << 20                // total size of the lists sent to a joining node
)

// A kindExchange transfers lists of kinds that are too long for memberlist's meta, which holds
// only their digest. A joining node receives the lists in memberlist's state exchange;
// after that, nodes request them individually. Requests may be lost, so they are
// repeated. The kindExchange is memberlist's Delegate, and its carry goroutine sends all
// messages.
type kindExchange struct {
	roster *roster
	meta   atomic.Pointer[[]byte] // this node's encoded metadata
	notes  chan note
	asked  map[digest]time.Time // used only by the session's goroutine
}

// A note is a message between two nodes: either a list of kinds or a request for one.
type note struct {
	to    memberlist.Node
	Ask   []byte   `json:"ask,omitempty"` // digest of the list that From wants
	From  string   `json:"from,omitempty"`
	Kinds []string `json:"kinds,omitempty"`
}

func newKindExchange(r *roster) *kindExchange {
	return &kindExchange{roster: r, notes: make(chan note, 64), asked: map[digest]time.Time{}}
}

// ask requests the missing lists. It returns the time until the next attempt, or 0 if no
// list is missing.
func (c *kindExchange) ask(missing map[digest]memberlist.Node) time.Duration {
	now := time.Now()
	for d, owner := range missing {
		if now.Sub(c.asked[d]) >= askEvery {
			c.asked[d] = now
			c.post(note{to: owner, Ask: d[:], From: c.roster.self})
		}
	}
	for d := range c.asked {
		if _, ok := missing[d]; !ok {
			delete(c.asked, d)
		}
	}
	if len(missing) == 0 {
		return 0
	}
	return askEvery
}

func (c *kindExchange) post(n note) {
	select {
	case c.notes <- n:
	default: // the requester will retry
	}
}

// carry sends queued notes until ctx is done.
func (c *kindExchange) carry(ctx context.Context, list *memberlist.Memberlist) {
	for {
		select {
		case <-ctx.Done():
			return
		case n := <-c.notes:
			if text, err := json.Marshal(n); err == nil {
				_ = list.SendReliable(&n.to, text) // the requester will retry
			}
		}
	}
}

// NodeMeta implements [memberlist.Delegate].
func (c *kindExchange) NodeMeta(int) []byte { return *c.meta.Load() }

// NotifyMsg implements [memberlist.Delegate]. The note is untrusted input.
func (c *kindExchange) NotifyMsg(text []byte) {
	var n note
	if len(text) > maxNoteSize || json.Unmarshal(text, &n) != nil {
		return
	}
	if len(n.Kinds) > 0 {
		c.roster.learn(n.Kinds)
	}
	if len(n.Ask) != len(digest{}) {
		return
	}
	kinds := c.roster.list(digest(n.Ask))
	if to, ok := c.roster.node(n.From); ok && kinds != nil {
		c.post(note{to: to, Kinds: kinds})
	}
}

// GetBroadcasts implements [memberlist.Delegate].
func (c *kindExchange) GetBroadcasts(int, int) [][]byte { return nil }

// LocalState implements [memberlist.Delegate]. It sends every list to a joining node, so
// that the node's first view is complete.
func (c *kindExchange) LocalState(join bool) []byte {
	lists := c.roster.lists()
	if !join || len(lists) == 0 {
		return nil
	}
	text, err := json.Marshal(lists)
	if err != nil || len(text) > maxStateSize {
		return nil // the joining node will request them individually
	}
	return text
}

// MergeRemoteState implements [memberlist.Delegate].
func (c *kindExchange) MergeRemoteState(text []byte, _ bool) {
	var lists [][]string
	if len(text) > maxStateSize || json.Unmarshal(text, &lists) != nil {
		return
	}
	for _, kinds := range lists {
		c.roster.learn(kinds)
	}
}
