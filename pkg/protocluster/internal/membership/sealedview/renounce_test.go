package sealedview_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// While no member has a lease, the store may lose the view and start another cluster. The members then still grant each other
// leases, but their old view confirmations must not count, whatever else has happened to the node.
func TestRenounce_OutlastsOtherEvents(t *testing.T) {
	members := []string{"a", "b", "c", "d"}
	for name, row := range map[string]struct {
		node          string
		before, after func(s *stage) // the time without leases
	}{
		"nothing": {node: "c"},
		"a view that it had missed": {node: "c", before: func(s *stage) {
			s.cut([]string{"c"}, "a", "b", "d", "store")
		}},
		"its own admission": {
			node: "d",
			before: func(s *stage) {
				s.applied = func(string) {
					s.applied = nil
					s.cut([]string{"d"}, "a", "b", "c", "store")
				}
			},
			after: func(s *stage) {
				s.event(s.player("d"), sealedview.Read{Sent: s.now - 5*time.Second, View: s.view, Version: s.version})
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStage(t)
			s.enter("a", "b", "c")
			if row.before != nil {
				row.before(s)
			}
			s.announce("d")
			s.until("a and b serve in a view of four", func() bool { return s.view.Has("d") && s.serves("a") && s.serves("b") })

			s.cut(members, "a", "b", "c", "d", "store")
			s.advance(5 * time.Second)
			if row.after != nil {
				row.after(s)
			}
			s.heal(members, members...)
			for range 200 {
				s.advance(step)
				if s.player(row.node).Serves(s.now) {
					t.Fatalf("%s serves on a confirmation that is 5s old", row.node)
				}
			}
			assert.Equal(t, s.view.Stamp, s.player(row.node).View().Stamp)

			s.heal(members, "store")
			assert.Less(t, s.until("all serve", func() bool { return s.onOneView(members...) }), 2*time.Second)
		})
	}
}

// A suspension stops the node's clock, so the node cannot tell for how long it has had no lease.
func TestRenounce_AfterASuspension(t *testing.T) {
	s := newStage(t)
	s.enter("a", "b", "c", "d", "e")
	s.cut([]string{"store"}, "a", "b", "c", "d", "e")
	s.cut([]string{"a", "b"}, "c", "d", "e")
	s.advance(5 * time.Second)
	require.True(t, s.serves("c"))

	s.cut([]string{"c"}, "d", "e")
	s.heal([]string{"c"}, "a", "b")
	s.event(s.player("c"), sealedview.ClockStopped{})
	assert.False(t, s.serves("c"), "c serves on the confirmation of a member that has renounced it")

	s.heal([]string{"c"}, "d", "e")
	assert.Less(t, s.until("d vouches for c", func() bool { return s.serves("c") }), s.params.Lease)
}
