package inspect_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

func TestLags_ExcuseAFewFailuresInAQueueThatWorks(t *testing.T) {
	for _, row := range []struct {
		name     string
		usual    time.Duration
		failures int
		want     time.Duration
	}{
		{"unlucky", time.Second, 3, 0},
		{"keeps failing", time.Second, 4, time.Hour},
		{"no limited call has succeeded", 0, 1, time.Hour},
	} {
		w := inspect.MethodWork{Kind: "order", Usual: row.usual, Failures: row.failures}
		w.ByStatus[callstatus.Failing] = inspect.Tally{Count: 1, Oldest: time.Hour}
		var node inspect.Node
		node.ObserveWork("db", []inspect.MethodWork{w})
		assert.Equal(t, row.want, node.Lags()[inspect.Backlog{Kind: "order", Work: "calls"}], row.name)
	}
}
