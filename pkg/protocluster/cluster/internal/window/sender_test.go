package window_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/window"
)

func TestSender_KeepsRoomForOtherGrains(t *testing.T) {
	s := window.NewSender[string, int](window.Limits{Queue: 4, Pool: 16, QueueCost: 1, Batch: 100, Flight: 100})
	fill := func(grain string, to window.Destination) (added int, why window.Admission) {
		for ; ; added++ {
			if why, _ = s.Add(grain, to, 0, 1); why >= window.QueueFull {
				return added, why
			}
		}
	}
	here := window.Destination{Kind: "cart", Host: "A"}
	for _, row := range []struct {
		grain string
		to    window.Destination
		want  int
		why   window.Admission
	}{
		{"a", here, 4, window.QueueFull},
		{"b", here, 2, window.PoolFull}, // the pool is now half full
		{"c", here, 1, window.PoolFull},
		{"d", here, 1, window.PoolFull},
		{"e", here, 1, window.PoolFull},
		{"f", here, 1, window.PoolFull},
		{"g", here, 0, window.PoolFull},
		{"h", window.Destination{Kind: "cart", Host: "B"}, 4, window.QueueFull},
		{"i", window.Destination{Kind: "user", Host: "A"}, 4, window.QueueFull},
	} {
		added, why := fill(row.grain, row.to)
		assert.Equal(t, row.want, added, row.grain)
		assert.Equal(t, row.why, why, row.grain)
	}

	report := s.Confirm("A", s.Next("A"), nil)
	assert.Equal(t, []string{"a", "b", "c", "d", "e", "f", "i"}, report.Emptied)
	added, _ := fill("g", here)
	assert.Equal(t, 4, added)
}

func TestSender_StartsSlowlyAfterAGrainWasFull(t *testing.T) {
	s := window.NewSender[string, int](window.Limits{Queue: 100, Pool: 100, QueueCost: 1, Batch: 100, Flight: 100})
	next := func() (b *window.Batch[string, int], messages []int) {
		b = s.Next("A")
		require.NotNil(t, b)
		for _, m := range b.All() {
			messages = append(messages, m)
		}
		return b, messages
	}
	for m := range 10 {
		s.Add("a", window.Destination{Host: "A"}, m, 1)
	}
	b, _ := next()
	report := s.Confirm("A", b, window.Verdict{{Index: 1, Err: window.ErrFull}})
	assert.Equal(t, []window.Stray[string]{{Grain: "a", Refusal: window.ErrFull, Refusals: 1}}, report.Strays)
	admission, _ := s.Add("a", window.Destination{}, 10, 1)
	assert.Equal(t, window.QueueFull, admission)

	s.Route("a", "A")
	for _, want := range [][]int{{1}, {2, 3}, {4, 5, 6, 7}, {8, 9}} {
		b, messages := next()
		assert.Equal(t, want, messages)
		assert.Nil(t, s.Next("A"))
		s.Confirm("A", b, nil)
	}
}

func TestSender_LetsAHealthyGrainSendManyMessagesBesideFullOnes(t *testing.T) {
	s := window.NewSender[int, int](window.Limits{Queue: 4 << 20, Pool: 64 << 20, QueueCost: 4 << 10})
	fill := func(grain, size int) (added int) {
		for ; ; added++ {
			if why, _ := s.Add(grain, window.Destination{Host: "A"}, 0, size); why >= window.QueueFull {
				return added
			}
		}
	}
	for grain := range 50 {
		fill(grain, 16<<10)
	}
	assert.Greater(t, fill(-1, 200), 500)
}

func TestSession_RemembersNoMoreThanMaxBatches(t *testing.T) {
	var s window.Session[int]
	receive := func(h window.Header) bool {
		_, ok := s.Receive(h, func(func(string, int) bool) {}, nil)
		return ok
	}
	for n := range uint64(window.MaxBatches) {
		require.True(t, receive(window.Header{Number: n}))
	}
	assert.False(t, receive(window.Header{Number: window.MaxBatches}))
	assert.False(t, receive(window.Header{Number: window.MaxBatches, Floor: window.MaxBatches + 1}))
	assert.True(t, receive(window.Header{Number: window.MaxBatches, Floor: 1}))
	assert.False(t, receive(window.Header{Number: 0}), "its verdict is forgotten")
}
