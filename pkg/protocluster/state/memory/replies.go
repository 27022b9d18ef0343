package memory

import (
	"bytes"
	"cmp"
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file holds the replies of driver.EffectStore, which are the stored answers to requests with an idempotency key.

// A replyExpiry says when one of the replies in an identityRecord expires.
type replyExpiry struct {
	at  time.Time
	id  cluster.Identity
	key string
}

func compareExpiries(a, b replyExpiry) int {
	return cmp.Or(a.at.Compare(b.at), compareIdentities(a.id, b.id), cmp.Compare(a.key, b.key))
}

// applyReplies applies the replies of c to its record e.
func (s *Store) applyReplies(e *identityRecord, c *driver.Change, erase bool) {
	if erase {
		for key, r := range e.replies {
			e.replies[key] = driver.Reply{Key: key, Expires: r.Expires}
		}
	}

	for _, r := range c.Replies {
		if e.replies == nil {
			e.replies = make(map[string]driver.Reply)
		}
		if replaced, ok := e.replies[r.Key]; ok {
			s.replyExpiries.remove(replyExpiry{replaced.Expires, c.ID, r.Key})
		}
		r.Payload.Data = bytes.Clone(r.Payload.Data)
		e.replies[r.Key] = r
		s.replyExpiries.put(replyExpiry{r.Expires, c.ID, r.Key})
	}
}

// ReplyKeys implements [driver.EffectStore].
func (s *Store) ReplyKeys(ctx context.Context, id cluster.Identity, now time.Time, limit int) (found []driver.Reply, err error) {
	err = s.withFaults(ctx, func() error {
		for key, r := range s.repliesOf(id) {
			if len(found) >= limit {
				break
			}
			if r.Expires.After(now) {
				found = append(found, driver.Reply{Key: key, Expires: r.Expires})
			}
		}
		return nil
	})
	return found, err
}

// FindReply implements [driver.EffectStore].
func (s *Store) FindReply(ctx context.Context, id cluster.Identity, key string) (found driver.Reply, err error) {
	err = s.withFaults(ctx, func() error {
		found = s.repliesOf(id)[key]
		found.Payload.Data = bytes.Clone(found.Payload.Data)
		return nil
	})
	return found, err
}

func (s *Store) repliesOf(id cluster.Identity) map[string]driver.Reply {
	if e := s.records[id]; e != nil {
		return e.replies
	}
	return nil
}

// ExpireReplies implements [driver.EffectStore]. It runs in the background, so it is not
// affected by [Store.LoseAnswers].
func (s *Store) ExpireReplies(ctx context.Context, now time.Time, limit int) (n int, err error) {
	err = s.withFaults(ctx, func() error {
		expired := take(s.replyExpiries.ascend(replyExpiry{}, func(r replyExpiry) bool { return !r.at.After(now) }), limit)
		for _, r := range expired {
			s.replyExpiries.remove(r)
			delete(s.repliesOf(r.id), r.key)
		}
		n = len(expired)
		return nil
	})
	return n, err
}
