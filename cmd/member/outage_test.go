package main

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/internal/checker"
	"github.com/protocluster/workshop/cmd/internal/ledger"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A client whose requests all fail logs the reason once, within seconds.
func TestLoad_LogsWhyUsersAreUnavailable(t *testing.T) {
	rows := []struct {
		name  string
		kinds []cluster.Kind
		want  string
	}{
		{"members without a ledger", []cluster.Kind{knownKinds("m1", nil, nil)["user"]}, "no ledger is configured; start all members with -ledger"},
		{"members without users", nil, "none of 1 members hosts kind"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				var logs bytes.Buffer
				logger := slog.New(slog.NewTextHandler(&logs, nil))
				w := checker.New(3)
				l := &load{node: c.AddClient().Cluster, ledger: ledger.New(w), checker: w, outageLog: newOutageLog(logger)}
				ctx, cancel := context.WithTimeout(t.Context(), 6*time.Second)
				defer cancel()
				l.run(ctx, 3)
				assert.Contains(t, logs.String(), row.want)
				assert.Equal(t, 1, strings.Count(logs.String(), "\n"), "number of lines in:\n%s", logs.String())
				assert.Empty(t, w.Report(time.Time{}).Violations)
			}, testkit.WithKinds(row.kinds...))
		})
	}
}

// An outage shorter than a failover is not logged. A longer one is logged when it starts
// and when it ends.
func TestOutageLog_LogsStartAndEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logs bytes.Buffer
		s := newOutageLog(slog.New(slog.NewTextHandler(&logs, nil)))
		fail := func(user string) { s.failed(user, time.Now(), errors.New("gone")) }
		for range 3 {
			fail("1")
			testkit.Advance(time.Second)
			s.answered("1")
		}
		assert.Empty(t, logs.String())
		for range 5 {
			fail("1")
			fail("2")
			testkit.Advance(time.Second)
		}
		s.answered("1")
		assert.Equal(t, 1, strings.Count(logs.String(), "unavailable=2 user=1 error=gone"), logs.String())
		assert.NotContains(t, logs.String(), "again")
		s.answered("2")
		assert.Contains(t, logs.String(), "all users are available again")
	})
}
