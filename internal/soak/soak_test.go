package soak_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
)

// A recorder is a test that collects its output.
type recorder struct{ logs, failures string }

func (*recorder) Helper()                             {}
func (r *recorder) Logf(format string, args ...any)   { r.logs += fmt.Sprintf(format, args...) }
func (r *recorder) Errorf(format string, args ...any) { r.failures += fmt.Sprintf(format, args...) }
func (r *recorder) Fatalf(format string, args ...any) { r.Errorf(format, args...) }

func TestSeeds_FollowTheTurn(t *testing.T) {
	var r recorder
	t.Setenv("TURN", "")
	assert.Equal(t, []int{0, 1, 2}, soak.Seeds(&r, 3))
	first := soak.Rand(&r).Uint64()
	assert.Equal(t, first, soak.Rand(&r).Uint64())

	t.Setenv("TURN", "2")
	assert.Equal(t, []int{6, 7, 8}, soak.Seeds(&r, 3))
	assert.NotEqual(t, first, soak.Rand(&r).Uint64())
	assert.Contains(t, r.logs, "TURN=2")
	assert.Empty(t, r.failures)

	t.Setenv("TURN", "two")
	soak.Turn(&r)
	assert.Contains(t, r.failures, "TURN must be a number")
}

func TestLatef_FailsUnlessTheStepWillBeRetried(t *testing.T) {
	file := filepath.Join(t.TempDir(), "missed")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	for name, fails := range map[string]bool{"": true, file + ".absent": true, file: false} {
		t.Setenv("MISSED_DEADLINES", name)
		var r recorder
		soak.Latef(&r, "took %d s", 3)
		assert.Equal(t, fails, r.failures != "", name)
	}
	missed, err := os.ReadFile(file)
	require.NoError(t, err)
	assert.Equal(t, "took 3 s\n", string(missed))
}
