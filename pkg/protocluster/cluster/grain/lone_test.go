package grain_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestLeave_LoneMemberInterruptsALongRequestInTime(t *testing.T) {
	for limit, want := range map[time.Duration]time.Duration{15 * time.Second: grains.AfterStay, 6 * time.Second: 4 * time.Second} {
		travel(t, 1, (*traveler).await, func(p *trip) {
			p.callers.Go(func() {
				_, _ = grain.Call[*emptypb.Empty](within(p.T, 20*time.Second), travelerOn(p.client.Cluster), plainMethod, durationpb.New(time.Hour))
			})
			p.awaitStart(&p.runs)
			p.callers.Go(func() { assert.NoError(p, p.nodes.Node(p.host).Leave(within(p.T, limit))) })
			testkit.Advance(want - time.Second/2)
			assert.EqualValues(p, 1, p.borrowed.Load(), "with %v to leave", limit)
			testkit.Advance(time.Second)
			assert.Zero(p, p.borrowed.Load(), "with %v to leave", limit)
			p.callers.Wait()
		})
	}
}
