package pubsub

import (
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
)

const groupSize = 128

// groups is a set of subscribers that is registered with a topic in batches, as if each were a separate node.
// A change then resends one batch rather than thousands of subscribers.
type groups struct {
	name     string // of the first group, and the prefix of the others
	versions *versions
	of       map[subscriber]*group
	all      []*group // never empty
}

type group struct {
	node    string
	version uint64 // version of the last change
	all     map[subscriber]bool
}

func newGroups(name string, v *versions) *groups {
	first := &group{node: name, all: make(map[subscriber]bool)}
	return &groups{name: name, versions: v, of: make(map[subscriber]*group), all: []*group{first}}
}

func (gs *groups) empty() bool { return len(gs.of) == 0 }

// set adds a subscriber, or removes it if on is false. It returns the group to resend.
func (gs *groups) set(to subscriber, on bool) *group {
	g := gs.groupOf(to)
	g.version = gs.versions.next()
	delete(gs.of, to)
	delete(g.all, to)
	if on {
		gs.of[to] = g
		g.all[to] = true
	}
	return g
}

// groupOf returns the group that contains a subscriber, or else one with room for it.
func (gs *groups) groupOf(to subscriber) *group {
	if g := gs.of[to]; g != nil {
		return g
	}
	for _, g := range slices.Backward(gs.all) {
		if len(g.all) < groupSize {
			return g
		}
	}
	g := &group{node: fmt.Sprint(gs.name, "/", len(gs.all)), all: make(map[subscriber]bool)}
	gs.all = append(gs.all, g)
	return g
}

// trim removes the trailing empty groups, apart from the first.
func (gs *groups) trim() {
	for len(gs.all) > 1 && len(gs.all[len(gs.all)-1].all) == 0 {
		gs.all = gs.all[:len(gs.all)-1]
	}
}

func (g *group) encode() *clusterpb.Subscriptions {
	var all []*clusterpb.Subscriber
	for to := range g.all {
		all = append(all, to.encode())
	}
	return subscriptions.NewRenewal(g.node, g.version, all)
}

// versions issues the versions of groups. Topics ignore updates with older ones.
type versions uint64

// next returns a version greater than all previous ones, even if the clock has been set back.
func (v *versions) next() uint64 {
	*v = max(*v+1, versions(time.Now().UnixNano()))
	return uint64(*v)
}
