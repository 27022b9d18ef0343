//go:build unix

package dockerlab_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/internal/checker"
	"github.com/protocluster/workshop/cmd/workshop/internal/dockerlab"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
)

func isAboutEviction(f dockerlab.Finding) bool { return strings.Contains(f.Text, "quiet user") }

func TestCheck_CountsEvictions(t *testing.T) {
	for _, row := range []struct {
		name, code    string
		evicted, kept int
		ok, early     bool
		want          string
	}{
		{"all", "library", 12, 0, true, false, "12 of 12 quiet users were evicted after 10s without a request"},
		{"most", "mine", 12, 1, true, false, "12 of 13 quiet users were evicted"},
		{"none", "mine", 0, 12, false, false, `run "go tool workshop test eviction"`},
		{"only through a lapse of the lease", "solutions", 1, 11, false, false, "1 of 12 quiet users was evicted"},
		{"too early", "mine", 0, 0, true, true, "check again in 20s"},
	} {
		t.Run(row.name, func(t *testing.T) {
			f := machine(t, "none) ;;")
			fixture.Write(t, f.root, dockerlab.Dir+"/test/state.json", `{"code": "`+row.code+`"}`)
			r := failover()
			r.Evictions = checker.Evictions{Idle: 10 * time.Second, Evicted: row.evicted, Kept: row.kept}
			f.sees(r)
			f.did(killed())

			c := f.checks()
			i := slices.IndexFunc(c.Findings, isAboutEviction)
			require.GreaterOrEqual(t, i, 0, "findings: %v", c.Findings)
			got := c.Findings[i]
			assert.Equal(t, dockerlab.Finding{OK: row.ok, Early: row.early, Text: got.Text}, got)
			assert.Contains(t, got.Text, row.want)
			assert.Equal(t, row.ok, c.OK())
			if row.code != "mine" {
				assert.NotContains(t, got.Text, "workshop test")
			}
		})
	}
}

// The client of an earlier release has no quiet users.
func TestCheck_WithoutQuietUsers(t *testing.T) {
	f := machine(t, "none) ;;")
	f.runs(1, 1)
	f.sees(failover())
	assert.False(t, slices.ContainsFunc(f.checks().Findings, isAboutEviction))
}
