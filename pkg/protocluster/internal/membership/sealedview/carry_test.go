package sealedview_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// carrying returns a stage on which c has installed a new view, and has only the lease of the previous one.
func carrying(t *testing.T) (*stage, *player) {
	s := newStage(t)
	s.enter("a", "b", "c")
	s.owner = s.first("c", "a", "b", "d")
	s.activate("c")
	c := s.player("c")
	s.sent = func(from string, _ sealedview.Send) {
		if from == "c" && len(c.View().Members) == 4 {
			s.cut([]string{"c"}, "a", "b", "d", "store")
		}
	}

	s.announce("d")
	s.until("c installs the view", func() bool { return len(c.View().Members) == 4 })
	require.False(t, c.Leased(s.now))
	require.True(t, c.Serves(s.now))
	return s, c
}

func TestCarriedLease_EndsBeforeTheRemoval(t *testing.T) {
	s, c := carrying(t)
	s.until("a may activate", func() bool { return s.may("a") })
	assert.False(t, c.Serves(s.now), "c serves for another %v", c.Until()-s.now)
}

func TestCarriedLease_EndsWithASuspension(t *testing.T) {
	s, c := carrying(t)
	s.event(c, sealedview.ClockStopped{})
	assert.False(t, c.Serves(s.now), "c serves for another %v", c.Until()-s.now)
}

// The identity has always been c's, so no barrier is missing.
func TestCarriedLease_AllowsNoActivation(t *testing.T) {
	s, c := carrying(t)
	owner := func(*sealedview.View) string { return "c" }
	assert.False(t, c.MayActivate(s.now, owner))
	_, mine := c.PendingReleases(s.now, owner)
	assert.False(t, mine)
}
