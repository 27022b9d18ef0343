package link

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

func TestOutlet_ChargesEachReplyToItsOwnFeed(t *testing.T) {
	s := fuzzed()
	types, err := wire.NewTypes()
	require.NoError(t, err)
	s.endpoint.config.Types, s.endpoint.config.MaxMessageBytes = types, 1<<20
	o := &laneWriter{session: s, lane: newReplyLink(s, 1).lanes[0]}
	q := &o.lane.link.streams
	for _, replies := range [][]string{{"a1"}, {"b1", "b2"}, {"c1", "c2"}} {
		f := new(StreamQueue)
		for _, to := range replies {
			f.Add(grains.StreamReply{To: to, Message: strings.Repeat("x", turnBytes)})
		}
		q.add(f)
	}
	var got []string
	for r, f := q.next(); f != nil; r, f = q.next() {
		got = append(got, r.To)
		o.addReply(f, r)
	}
	assert.Equal(t, []string{"a1", "b1", "c1", "b2", "c2"}, got)
}
