package link

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

func TestFeedsTakeTurns(t *testing.T) {
	var q readyStreams
	sizes := map[string]int{"a": turnBytes, "b": turnBytes / 2, "c": 1}
	for _, reader := range []string{"a", "b", "c"} {
		f := new(StreamQueue)
		for _, n := range []string{"1", "2", "3"} {
			f.Add(grains.StreamReply{To: reader + n})
		}
		q.add(f)
	}
	var got []string
	for r, f := q.next(); f != nil; r, f = q.next() {
		got = append(got, r.To)
		q.charge(f, sizes[r.To[:1]])
	}
	assert.Equal(t, []string{"a1", "b1", "b2", "c1", "c2", "c3", "a2", "b3", "a3"}, got)
}
