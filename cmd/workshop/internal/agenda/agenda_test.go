package agenda_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

func TestLoad_ReadsTheGuide(t *testing.T) {
	c, err := course.Load("../../../..")
	require.NoError(t, err)
	for name, want := range map[string][]string{
		"half-day":     {"1.1", "4.14", "4.15", "4.16"},
		"One day":      {"1.1", "4.0", "4.14", "4.15", "4.16", "4.17"},
		"two-days":     {"1.2", "4.0", "4.14", "4.15", "4.6", "4.16"},
		"capstone-day": {"6.1", "6.7"},
	} {
		a, err := agenda.Load(c, name)
		require.NoError(t, err)
		assert.Subset(t, a.IDs, want, name)
		assert.NotContains(t, a.IDs, "4.11", name)
	}
	_, err = agenda.Load(c, "week")
	require.ErrorContains(t, err, "the agendas are capstone-day, cluster-day, docker-lab, from-scratch, half-day, one-day, two-days, whole-cluster, all")

	foreign := agenda.Agenda{Name: "\x1b[2J", IDs: []string{"1.3", "8.1"}}
	assert.Len(t, foreign.Exercises(c), 1)
	assert.Equal(t, "2j", foreign.String())
}

func TestClusterDay_NeedsNothingThatItSkips(t *testing.T) {
	c, err := course.Load("../../../..")
	require.NoError(t, err)
	a, err := agenda.Load(c, "cluster-day")
	require.NoError(t, err)

	for i, e := range a.Exercises(c) {
		assert.Subset(t, a.IDs[:i], e.Needs, e.Title)
		assert.Subset(t, a.IDs[:i], e.Runs, e.Title)
		assert.Subset(t, a.IDs[:i], e.Parts, e.Title)
	}
	assert.Equal(t, "4.16", a.IDs[len(a.IDs)-1], "it ends with Wallet")
}
