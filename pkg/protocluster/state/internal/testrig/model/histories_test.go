package model_test

import (
	"fmt"
	"log/slog"
	"os"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

const (
	// labSize is the number of histories that share a cluster.
	labSize = 200
	// maxReports limits the failures that are printed without -v.
	maxReports = 10
)

// budget returns the amount of work for the current kind of run.
func budget[T any](short, long, all T) T {
	switch {
	case os.Getenv("EXPLORE") == "all":
		return all
	case soak.Long():
		return long
	}
	return short
}

// turn selects the samples and seeds. The nightly run changes it, but the short tests ignore it.
func turn(t *testing.T) uint64 {
	t.Helper()
	n := soak.Turn(t)
	return budget(0, n, n)
}

// TestHistories compares histories with the model. If HISTORY is set, it runs only that one.
func TestHistories(t *testing.T) {
	if text := os.Getenv("HISTORY"); text != "" {
		logger := slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))
		tr := runHistories(t, []*history{parseHistory(text)}, testkit.WithClusterLogger(logger))[0]
		if report := tr.verdict(); report != "" {
			t.Fatal(report)
		}
		t.Logf("%v\n order: %v\n   got: %v", tr.history, tr.schedule, tr.got)
		return
	}
	var histories []*history
	for _, text := range notable {
		histories = append(histories, parseHistory(text))
	}
	for _, f := range families {
		sample := f.histories(budget(f.short, f.long, f.all), turn(t))
		t.Logf("%s: %d histories", f.name, len(sample))
		histories = append(histories, sample...)
	}
	var failed, shared atomic.Int64
	t.Cleanup(func() {
		t.Logf("%d histories, %d with a shared transaction, %d failed", len(histories), shared.Load(), failed.Load())
		if !t.Failed() && int(shared.Load()) < len(histories)/20 {
			t.Error("too few histories share a transaction; check that the messages still queue up")
		}
	})
	for i, histories := range labs(histories) {
		t.Run(fmt.Sprint("lab ", i), func(t *testing.T) {
			t.Parallel()
			for _, tr := range runHistories(t, histories) {
				if tr.shared {
					shared.Add(1)
				}
				if report := tr.verdict(); report != "" && (failed.Add(1) <= maxReports || testing.Verbose()) {
					t.Error(report)
				}
			}
		})
	}
}

// labs divides the histories into groups that can share a lab and take about equally long.
func labs(histories []*history) (groups [][]*history) {
	var alike [5][]*history
	for _, h := range histories {
		group := slices.Index([]fault{healthy, crash, lostReply}, h.fault) + 1 // 0 for the store's faults
		if h.messages[0].times > 1 {
			group = 4
		}
		alike[group] = append(alike[group], h)
	}
	for _, histories := range alike {
		groups = slices.AppendSeq(groups, slices.Chunk(histories, labSize))
	}
	return groups
}
