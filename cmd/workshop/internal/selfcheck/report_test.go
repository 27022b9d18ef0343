package selfcheck_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
	"github.com/protocluster/workshop/internal/soak"
)

// The wrong check needs a misconception for each incorrect solution. These mistakes have none of their own, and must
// not be blamed on another.
func TestReport_ClaimsOnlyWhatTheRunShows(t *testing.T) {
	if !soak.Long() {
		t.Skip("builds the tests of real exercises")
	}
	c, err := course.Load("../../../..")
	require.NoError(t, err)
	for _, test := range []struct {
		name, exercise, file string
		old, mistake         string // replaces a part of the reference solution
		run                  string
		misconception, want  string
	}{
		{
			name: "IDs are ordered", exercise: "4.16", file: "wallet.go",
			old: "slices.Contains(w.state.Applied, d.ID)", mistake: `d.ID <= slices.Max(append([]string{""}, w.state.Applied...))`,
			run: "TestRound1_CrashLosesNothing", misconception: "similar-ids-are-the-same", want: "come in no order",
		},
		{
			name: "any other version is accepted", exercise: "4.16", file: "wallet.go",
			old: "next.Version == stored.Version+1", mistake: "next.Version != stored.Version",
			run: "TestRound3_PausedMemberOverwritesNothing", want: "Accept returned true for these two states",
		},
		{
			name: "only an active wallet needs a lease", exercise: "4.17", file: "balance.go",
			old: "m.Lease.Serves(m.Now())", mistake: "(m.wallet == nil || m.Lease.Serves(m.Now()))",
			run: "TestMember_ServesOnlyAsOwnerWithLease", want: "Balance didn't call Serves for this request",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			e := c.Exercises()[slices.IndexFunc(c.Exercises(), func(e *course.Exercise) bool { return e.ID == test.exercise })]
			source, err := os.ReadFile(e.Path(e.SolutionDir(), test.file))
			require.NoError(t, err)
			require.Contains(t, string(source), test.old)
			file := filepath.Join(t.TempDir(), test.file)
			require.NoError(t, os.WriteFile(file, []byte(strings.Replace(string(source), test.old, test.mistake, 1)), 0o600))
			plan := new(variant.Plan)
			require.NoError(t, plan.Solution(e))
			plan.File(e, test.file, file)
			overlay, err := plan.Write(t.TempDir())
			require.NoError(t, err)

			options := suite.Options{Overlay: overlay, Run: test.run, Offline: true, Timeout: 5 * time.Minute}
			results, err := suite.Run(t.Context(), c.Root, []*course.Exercise{e}, options)
			require.NoError(t, err)

			got := results[0].Test(test.run)
			require.NotNil(t, got, "the test did not run")
			assert.Equal(t, suite.Failed, got.Ended)
			assert.Equal(t, test.misconception, got.Misconception)
			assert.Contains(t, strings.Join(strings.Fields(strings.Join(suite.LinesOf(got.Story()), " ")), " "), test.want)
		})
	}
}
