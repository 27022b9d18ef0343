package grains_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// Each message counts its own value modulo 3, so every third one is a request.
func TestBacklog_AgreesWithASlice(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	isRequest := func(m int) bool { return m%3 == 0 }
	var b grains.MessageQueue[int]
	var want []int

	for next := 0; next < 5000; {
		switch op := random.IntN(10); {
		case op < 6 && len(want) > 0:
			if got, bytes := b.Pop(); got != want[0] || bytes != int64(got%3) {
				t.Fatalf("Pop = %d, %d; want %d, %d", got, bytes, want[0], want[0]%3)
			}
			want = want[1:]
		case op == 6:
			requests := slices.DeleteFunc(slices.Clone(want), func(m int) bool { return !isRequest(m) })
			if got := b.TakeRequests(); !slices.Equal(got, requests) {
				t.Fatalf("TakeRequests = %v, want %v", got, requests)
			}
			want = slices.DeleteFunc(want, isRequest)
		default:
			var tail grains.MessageQueue[int]
			for range random.IntN(7) {
				tail.Push(next, int64(next%3))
				want = append(want, next)
				next++
			}
			b.Append(tail)
		}

		var bytes int64
		requests := 0
		for _, m := range want {
			if bytes += int64(m % 3); isRequest(m) {
				requests++
			}
		}
		if b.Len() != len(want) || b.Bytes() != bytes || b.Requests() != requests {
			t.Fatalf("got %d messages, %d bytes and %d requests; want %d, %d and %d", b.Len(), b.Bytes(), b.Requests(), len(want), bytes, requests)
		}
	}

	if got := b.Take(); !slices.Equal(got, want) || b.Len() != 0 {
		t.Errorf("Take = %v and left %d, want %v and 0", got, b.Len(), want)
	}
}
