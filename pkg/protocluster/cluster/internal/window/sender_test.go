package window_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/window"
)

// fill adds messages like c until there is no room, and returns their number.
func fill[K comparable](s *window.Sender[K, int], c window.Request[K]) (added int) {
	for s.HasRoom(c) {
		s.Add(c, 0)
		added++
	}
	return added
}

func TestSender_KeepsRoomForOtherGrains(t *testing.T) {
	s := window.NewSender[string, int](window.Limits{Queue: 4, Pool: 16, QueueCost: 1, Batch: 100, Flight: 100})
	here := window.Destination{Kind: "cart", Host: "A"}
	for _, row := range []struct {
		grain string
		to    window.Destination
		want  int
	}{
		{"a", here, 4},
		{"b", here, 2}, // the pool is now half full
		{"c", here, 1},
		{"d", here, 1},
		{"e", here, 1},
		{"f", here, 1},
		{"g", here, 0},
		{"h", window.Destination{Kind: "cart", Host: "B"}, 4},
		{"i", window.Destination{Kind: "user", Host: "A"}, 4},
	} {
		assert.Equal(t, row.want, fill(s, window.Request[string]{Grain: row.grain, To: row.to, Size: 1}), row.grain)
	}

	report := s.Confirm("A", s.Next("A"), nil)
	assert.Equal(t, []string{"a", "b", "c", "d", "e", "f", "i"}, report.Emptied)
	assert.Equal(t, 4, fill(s, window.Request[string]{Grain: "g", To: here, Size: 1}))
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
	claim := window.Request[string]{Grain: "a", To: window.Destination{Host: "A"}, Size: 1}
	for m := range 10 {
		s.Add(claim, m)
	}
	b, _ := next()
	report := s.Confirm("A", b, window.Ack{{Index: 1, Err: window.ErrFull}})
	assert.Equal(t, []window.Unrouted[string]{{Grain: "a", Refusal: window.ErrFull, Refusals: 1}}, report.Unrouted)
	assert.False(t, s.HasRoom(claim))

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
	to := window.Destination{Host: "A"}
	for grain := range 50 {
		fill(s, window.Request[int]{Grain: grain, To: to, Size: 16 << 10})
	}
	assert.Greater(t, fill(s, window.Request[int]{Grain: -1, To: to, Size: 200}), 500)
}

func TestSender_UnsavedMessagesUseAtMostHalfOfAQueue(t *testing.T) {
	for unsaved, want := range map[int]int{0: 10, 3: 7, 1000: 5} {
		s := window.NewSender[string, int](window.Limits{Queue: 10, Pool: 100})
		assert.Equal(t, want, fill(s, window.Request[string]{Grain: "a", Size: 1, Unsaved: unsaved}), unsaved)
	}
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
	assert.False(t, receive(window.Header{Number: window.MaxBatches, OldestUnacked: window.MaxBatches + 1}))
	assert.True(t, receive(window.Header{Number: window.MaxBatches, OldestUnacked: 1}))
	assert.False(t, receive(window.Header{Number: 0}), "its verdict is forgotten")
}
