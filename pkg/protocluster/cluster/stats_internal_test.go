package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

func TestCallStats_CountsOutcomes(t *testing.T) {
	var c callStats
	for _, err := range []error{nil, actor.ErrNotDelivered, fmt.Errorf("lost: %w", actor.ErrUnknownOutcome)} {
		c.end(time.Now(), err)
	}
	c.known(time.Hour)
	took, known, failures, unknown := c.counts()
	if failures != 2 || unknown != 1 || known != 1 || took.Total() != 4 {
		t.Errorf("got %d calls, %d cached, %d failures, %d unknown; want 4, 1, 2, 1", took.Total(), known, failures, unknown)
	}
	if longest := took.Quantile(1); longest < time.Minute {
		t.Errorf("maximum latency = %v, want it to include the one-hour cached call", longest)
	}
}

func TestKindCalls_AreBounded(t *testing.T) {
	var k kindCalls
	for i := range maxKinds + 20 {
		k.known(fmt.Sprint("kind", i), time.Second)
		k.known(fmt.Sprint("kind", i), time.Second)
	}
	all := k.all()
	assert.Len(t, all, maxKinds+1)
	_, other, _, _ := all[""].counts()
	assert.Equal(t, uint64(40), other)
}
