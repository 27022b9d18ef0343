package inspect_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// The test runs outside a bubble, where times have a monotonic reading.
func TestNode_Adjust(t *testing.T) {
	var node inspect.Node
	inAMinute := time.Now().Add(time.Minute)
	assert.Equal(t, inAMinute, node.Adjust(inAMinute), "with a right clock")

	winning := time.Date(2020, time.May, 1, 9, 0, 0, 0, time.UTC)
	node.Clock.Store(new(func() time.Time { return winning }))
	assert.WithinDuration(t, winning.Add(time.Minute), node.Adjust(inAMinute), 30*time.Second)
	for _, date := range []time.Time{{}, inAMinute.UTC(), winning.Add(time.Hour)} {
		assert.Equal(t, date, node.Adjust(date))
	}
}
