package inspect

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

func TestCallStats_CountsOutcomes(t *testing.T) {
	var c CallStats
	for _, err := range []error{nil, actor.ErrNotDelivered, fmt.Errorf("lost: %w", actor.ErrUnknownOutcome)} {
		c.End(time.Now(), err)
	}
	c.Known(time.Hour)
	took, known, failures, unknown := c.Counts()
	if failures != 2 || unknown != 1 || known != 1 || took.Total() != 4 {
		t.Errorf("got %d calls, %d cached, %d failures, %d unknown; want 4, 1, 2, 1", took.Total(), known, failures, unknown)
	}
	if longest := took.Quantile(1); longest < time.Minute {
		t.Errorf("maximum latency = %v, want it to include the one-hour cached call", longest)
	}
}

func TestKindCalls_AreBounded(t *testing.T) {
	var k KindCalls
	for i := range maxKinds + 20 {
		k.Known(fmt.Sprint("kind", i), time.Second)
		k.Known(fmt.Sprint("kind", i), time.Second)
	}
	all := k.All()
	assert.Len(t, all, maxKinds+1)
	_, other, _, _ := all[""].Counts()
	assert.Equal(t, uint64(40), other)
}
