package peers

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/watchable"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
)

func TestDepartures_CountOnlyFromTheMember(t *testing.T) {
	var d departures
	d.add(departure{id: "a", from: "a:1"})
	d.add(departure{id: "b", from: "a:1"})
	got := d.mark([]roster.Member{{ID: "a", Address: "a:1", Status: roster.Up}, {ID: "b", Address: "b:1", Status: roster.Up}})
	assert.Equal(t, []roster.Status{roster.Leaving, roster.Up}, []roster.Status{got[0].Status, got[1].Status})
}

func TestLoads_IgnoreGossipAboutSelfAndStrangers(t *testing.T) {
	r := roster.New(false, watchable.New(&roster.View{Members: []roster.Member{{ID: "a"}, {ID: "b"}}}), nil, nil)
	r.SetSelf(roster.Member{ID: "a"})
	l, b := LoadGossip{Roster: r}, &clusterpb.Load{Member: "b", Heartbeat: 1}
	l.Hear(&clusterpb.Gossip{Loads: []*clusterpb.Load{{Member: "a", Heartbeat: 1}, b, {Member: "c", Heartbeat: 1}}})
	assert.Equal(t, []*clusterpb.Load{b}, l.All())
}
