package placement_test

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	placement "github.com/protocluster/workshop/chapters/chapter4/03_placement"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// model is the README's contract as code. It can't predict your scores, so it learns their order from your answers: once
// an identity has gone to one address while another was eligible, it must never go to the other while the first is eligible.
type model struct {
	*story.Play
	members []cluster.Member
	prefers map[preference]bool
}

type preference struct {
	id            cluster.Identity
	winner, loser string // addresses
}

func newModel(p *story.Play) *model { return &model{Play: p, prefers: map[preference]bool{}} }

// owner calls Owner with the current members, and checks the result.
func (m *model) owner(id cluster.Identity) {
	before := slices.Clone(m.members)
	eligible := map[string]cluster.Member{} // by address, the member that wins a tie
	for i, member := range before {
		before[i].Kinds = slices.Clone(member.Kinds)
		if member.Status == cluster.Up && member.Hosts(id.Kind) && member.ID > eligible[member.Address].ID {
			eligible[member.Address] = before[i]
		}
	}

	m.Note("Owner(%v)", shown(id))
	got, err := placement.Owner(id, m.members)
	m.Implemented(err)

	want, known := eligible[got.Address]
	switch {
	case !slices.EqualFunc(m.members, before, same):
		m.Fail("deterministic-results", m.members, before, "Owner modified the members that it was given.")
	case len(eligible) == 0:
		m.checkNoHost(id, got, err)
		return
	case err != nil:
		m.Fail("eligible-members", err, "an owner", "Owner failed, although a member is up and hosts the kind.")
	case !known:
		m.Fail("eligible-members", got, "a member that is up and hosts the kind", "Owner did not return an eligible member.")
	case got.ID != want.ID:
		m.Fail("breaking-ties", got.ID, want.ID, "Of the eligible members at %s, %s has the greatest ID.", got.Address, want.ID)
	case !same(got, want):
		m.Fail("deterministic-results", got, want, "Owner must return the member with all its fields.")
	}

	m.Note("returns %s", got.ID)
	for _, other := range before {
		if _, ok := eligible[other.Address]; !ok || other.Address == got.Address {
			continue
		}
		if m.prefers[preference{id, other.Address, got.Address}] {
			m.Fail("minimizing-moves", nil, nil, "%v moved from %s to %s, although both addresses had an eligible member both times.",
				shown(id), other.Address, got.Address)
		}
		m.prefers[preference{id, got.Address, other.Address}] = true
	}
}

func (m *model) checkNoHost(id cluster.Identity, got cluster.Member, err error) {
	const read = "when-no-member-is-eligible"
	noHost, ok := errors.AsType[*cluster.NoHostError](err)
	if !ok {
		m.Fail(read, fmt.Sprintf("owner %q, error %v", got.ID, err), "a *cluster.NoHostError", "No member is up and hosts the kind.")
	}

	omitted := func(member cluster.Member) bool {
		return !slices.ContainsFunc(noHost.Members, func(listed cluster.Member) bool { return same(listed, member) })
	}
	if noHost.ID != id || len(noHost.Members) != len(m.members) || slices.ContainsFunc(m.members, omitted) {
		m.Fail(read, fmt.Sprint(shown(noHost.ID), " ", noHost.Members), fmt.Sprint(shown(id), " ", m.members),
			"The NoHostError must have the identity and all the members.")
	}
	m.Unchanged(&noHost.ID, read, "An error that Owner had returned earlier")
}

func same(a, b cluster.Member) bool { return reflect.DeepEqual(&a, &b) }

// shown returns id in a form that prints legibly, whatever it contains.
func shown(id cluster.Identity) story.Quoted { return story.Quoted(id.String()) }

// add lists a member. If another has its address, the new one is that member's replacement.
func (m *model) add(member cluster.Member) {
	m.Note("%s is listed at %s: %v, with the kinds %v", member.ID, member.Address, member.Status, member.Kinds)
	m.members = append(m.members, member)
}

func (m *model) remove(i int) {
	m.Note("%s is removed from the list", m.members[i].ID)
	m.members = slices.Delete(m.members, i, i+1)
}

func (m *model) setStatus(i int, status cluster.Status) {
	m.Note("%s is now %v", m.members[i].ID, status)
	m.members[i].Status = status
}

func (m *model) restart(i int, id string, kinds []string) {
	m.Note("%s restarts as %s at %s, with the kinds %v", m.members[i].ID, id, m.members[i].Address, kinds)
	m.members[i].ID, m.members[i].Kinds = id, kinds
}

func (m *model) swapWithFirst(i int) {
	m.Note("%s and %s swap places in the list", m.members[0].ID, m.members[i].ID)
	m.members[0], m.members[i] = m.members[i], m.members[0]
}
