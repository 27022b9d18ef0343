package statetest_test

import (
	"context"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/state/statetest"
)

// erasesAll is a store whose Erase also deletes the messages from other identities, as release
// v0.3.0 required.
type erasesAll struct{ *memory.Store }

func (s erasesAll) Erase(ctx context.Context, c *driver.Change) error {
	inbox, err := s.Inbox(ctx, c.ID, time.Now().AddDate(1, 0, 0), 100)
	if err != nil {
		return err
	}
	all := *c
	all.Consumed = nil
	for _, m := range inbox {
		all.Consumed = append(all.Consumed, m.ID)
	}
	return s.Store.Erase(ctx, &all)
}

func TestStore_AcceptsAStoreThatErasesAllMessages(t *testing.T) {
	statetest.TestStore(t, func(testing.TB) state.Store { return erasesAll{memory.New()} })
}
