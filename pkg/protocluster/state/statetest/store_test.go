package statetest_test

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/state/statetest"
)

// A faulty store alters each change before it saves or erases with it.
type faulty struct {
	driver.Store

	saving, erasing fault
	event           func(*driver.Event)   // alters what Feed returns
	parked          func(*driver.Message) // alters what Parked returns
}

// A fault alters a shallow copy of a change.
type fault func(ctx context.Context, s driver.Store, c *driver.Change)

func (f fault) apply(ctx context.Context, s driver.Store, c driver.Change) *driver.Change {
	if f != nil {
		f(ctx, s, &c)
	}
	return &c
}

func (s faulty) Save(ctx context.Context, c *driver.Change) error {
	return s.Store.Save(ctx, s.saving.apply(ctx, s.Store, *c))
}

func (s faulty) Erase(ctx context.Context, c *driver.Change) error {
	return s.Store.Erase(ctx, s.erasing.apply(ctx, s.Store, *c))
}

func (s faulty) Feed(ctx context.Context, kind string, after uint64, limit int) ([]driver.Event, error) {
	events, err := s.Store.Feed(ctx, kind, after, limit)
	return altered(events, s.event), err
}

func (s faulty) Parked(ctx context.Context, limit int) ([]driver.Message, error) {
	messages, err := s.Store.Parked(ctx, limit)
	return altered(messages, s.parked), err
}

func altered[T any](all []T, alter func(*T)) []T {
	if alter != nil {
		for i := range all {
			alter(&all[i])
		}
	}
	return all
}

func dropPosts(_ context.Context, _ driver.Store, c *driver.Change) { c.Posted = nil }

func dropTraces(_ context.Context, _ driver.Store, c *driver.Change) {
	c.Posted = slices.Clone(c.Posted)
	for i := range c.Posted {
		c.Posted[i].TraceParent = ""
	}
}

func reversePayloads(_ context.Context, _ driver.Store, c *driver.Change) {
	c.Posted = slices.Clone(c.Posted)
	for i := range c.Posted {
		data := slices.Clone(c.Posted[i].Payload.Data)
		slices.Reverse(data)
		c.Posted[i].Payload.Data = data
	}
}

func consumeInbox(ctx context.Context, s driver.Store, c *driver.Change) {
	waiting, _ := s.Inbox(ctx, driver.InboxQuery{To: c.ID, Now: time.Now(), Limit: 100})
	consume(c, waiting.Messages)
}

func consumeParked(ctx context.Context, s driver.Store, c *driver.Change) {
	parked, _ := s.Parked(ctx, 100)
	consume(c, parked)
}

func consume(c *driver.Change, messages []driver.Message) {
	for _, m := range messages {
		c.Consumed = append(slices.Clip(c.Consumed), m.ID)
	}
}

// The suite runs in a child process, because its failure is the expected result.
func TestTestStore_Verdicts(t *testing.T) {
	const variable = "STATETEST_STORE"
	const posting, erasing = "messages_are_posted_and_consumed_with_a_change", "erasing_messages_and_replies"
	const feeding, parking = "the_feed_of_a_kind_is_ordered", "a_failed_message_blocks_only_its_own_pair"
	rows := map[string]struct {
		store faulty
		want  string // a subtest that must fail
	}{
		"sound":                    {},
		"drops posts":              {faulty{saving: dropPosts}, posting},
		"drops traces":             {faulty{saving: dropTraces}, posting},
		"drops posts as it erases": {faulty{erasing: dropPosts}, erasing},
		"erases others' messages":  {faulty{erasing: consumeInbox}, erasing},
		"changes payloads":         {faulty{saving: reversePayloads}, "the_base_has_the_same_data"},
		"erases parked messages":   {faulty{erasing: consumeParked}, erasing},
		"feeds other identities":   {faulty{event: func(e *driver.Event) { e.ID.Identity += "'" }}, feeding},
		"feeds other data":         {faulty{event: func(e *driver.Event) { e.JSON = []byte(`[]`) }}, feeding},
		"parks other receivers":    {faulty{parked: func(m *driver.Message) { m.To.Identity += "'" }}, parking},
		"parks other senders":      {faulty{parked: func(m *driver.Message) { m.From.Identity += "'" }}, parking},
		"parks other data":         {faulty{parked: func(m *driver.Message) { m.Payload.Data = []byte("other") }}, parking},
	}
	if row, isChild := rows[os.Getenv(variable)]; isChild {
		statetest.TestStore(t, func(testing.TB) driver.Store {
			row.store.Store = memory.New()
			return row.store
		})
		return
	}

	parent := t.Name()
	for name, row := range rows {
		t.Run(name, func(t *testing.T) {
			child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+parent+"$", "-test.v")
			child.Env = append(os.Environ(), variable+"="+name)
			out, err := child.CombinedOutput()
			assert.NotContains(t, string(out), "--- SKIP")
			if row.want == "" {
				assert.NoError(t, err, "%s", out)
			} else {
				assert.Contains(t, string(out), "--- FAIL: "+parent+"/"+row.want)
			}
		})
	}
}
