package postgres_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

func withReply(c *driver.Change) *driver.Change {
	c.Replies = append(c.Replies, driver.Reply{Key: "key", Expires: time.Now().Add(time.Hour)})
	return c
}

// The changes of a batch have their own results, but share a transaction.
func smallBatch(t *testing.T, server *postgrestest.Server) {
	posting := func(name string, from uint64, json string) *driver.Change {
		c, now := withReply(change(from, json)), time.Now()
		c.ID.Identity = name
		c.Posted = []driver.Message{{ID: name + json, From: c.ID, To: ada, Due: now, Wake: now}}
		return c
	}
	for form, open := range forms() {
		s, ctx := open(t, server.URL()), t.Context()
		each, err := s.SaveBatch(ctx, posting("c", 0, `1`), posting("stale", 5, `1`), posting("a", 0, `1`))
		require.NoError(t, err, form)
		require.NoError(t, each[0], form)
		require.ErrorIs(t, each[1], state.ErrStale, form)
		require.NoError(t, each[2], form)
		_, err = s.SaveBatch(ctx, posting("c", 1, `2`), posting("a", 1, `invalid`))
		require.ErrorIs(t, err, state.ErrRefused, form)

		messages, err := s.Inbox(ctx, ada, time.Now(), 10)
		require.NoError(t, err, form)
		var ids []string
		for _, m := range messages {
			ids = append(ids, m.ID)
		}
		assert.Equal(t, []string{"c1", "a1"}, ids, form)
		reply, err := s.FindReply(ctx, posting("stale", 0, ``).ID, "key")
		require.NoError(t, err, form)
		assert.Empty(t, reply.Key, form)
	}
}
