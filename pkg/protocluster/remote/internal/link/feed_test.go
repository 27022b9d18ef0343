package link

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
)

func TestFeedsTakeTurns(t *testing.T) {
	var q feedQueue
	for _, reader := range []string{"a", "b"} {
		f := new(Feed)
		f.Add(grains.FeedReply{To: reader + "1"})
		f.Add(grains.FeedReply{To: reader + "2"})
		q.add(f)
	}
	var got []string
	for r, ok := q.next(); ok; r, ok = q.next() {
		got = append(got, r.To)
	}
	assert.Equal(t, []string{"a1", "b1", "a2", "b2"}, got)
}
