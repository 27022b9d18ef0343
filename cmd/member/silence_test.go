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

	"github.com/protocluster/workshop/cmd/internal/ledger"
	"github.com/protocluster/workshop/cmd/internal/witness"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A client whose requests all fail logs the reason once, within seconds.
func TestLoad_SaysWhyUsersAreSilent(t *testing.T) {
	rows := []struct {
		name  string
		kinds []cluster.Kind
		want  string
	}{
		{"members without a ledger", []cluster.Kind{knownKinds("m1", nil, nil)["user"]}, "no ledger is configured; start all members with -ledger"},
		{"members without users", nil, "add it with -kinds"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				var said bytes.Buffer
				logger := slog.New(slog.NewTextHandler(&said, &slog.HandlerOptions{ReplaceAttr: attribute}))
				w := witness.New(3)
				l := &load{node: c.AddClient().Cluster, ledger: ledger.New(w), witness: w, silence: newSilence(logger)}
				ctx, cancel := context.WithTimeout(t.Context(), 6*time.Second)
				defer cancel()
				l.run(ctx, 3)
				assert.Contains(t, said.String(), row.want)
				assert.Equal(t, 1, strings.Count(said.String(), "\n"), "number of lines in:\n%s", said.String())
				assert.Empty(t, w.Report(time.Time{}).Breaches)
			}, testkit.WithKinds(row.kinds...))
		})
	}
}

// An outage shorter than a failover is not logged. A longer one is logged when it starts
// and when it ends.
func TestSilence_EndsWithAWord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var said bytes.Buffer
		s := newSilence(slog.New(slog.NewTextHandler(&said, nil)))
		fail := func(user string) { s.failed(user, time.Now(), errors.New("gone")) }
		for range 3 {
			fail("1")
			testkit.Advance(time.Second)
			s.answered("1")
		}
		assert.Empty(t, said.String())
		for range 5 {
			fail("1")
			fail("2")
			testkit.Advance(time.Second)
		}
		s.answered("1")
		assert.Equal(t, 1, strings.Count(said.String(), "unavailable=2 user=1 error=gone"), said.String())
		assert.NotContains(t, said.String(), "again")
		s.answered("2")
		assert.Contains(t, said.String(), "all users are available again")
	})
}

// A node that is slow to join logs the reason.
func TestPatiently_SaysWhatItWaitsFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var said bytes.Buffer
		after := func(d time.Duration) func(context.Context) error {
			return func(context.Context) error {
				testkit.Advance(d)
				return nil
			}
		}
		nobody := func() error { return errors.New("no member is up") }
		logger := slog.New(slog.NewTextHandler(&said, nil))
		assert.NoError(t, patiently(t.Context(), after(time.Second), nobody, logger))
		testkit.Advance(time.Minute)
		assert.Empty(t, said.String())
		assert.NoError(t, patiently(t.Context(), after(time.Minute), nobody, logger))
		assert.Equal(t, 1, strings.Count(said.String(), "no member is up"), said.String())
	})
}
