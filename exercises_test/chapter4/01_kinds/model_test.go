package kinds_test

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	kinds "github.com/protocluster/workshop/chapters/chapter4/01_kinds"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// model is the README's contract as code. Each method makes one call to your code, and checks the result.
type model struct {
	*story.Play
	registry *kinds.Registry
	accepted map[string]cluster.Kind
}

func newModel(p *story.Play) *model {
	return &model{Play: p, registry: kinds.New(), accepted: map[string]cluster.Kind{}}
}

func (m *model) register(k cluster.Kind) {
	name := story.Quoted(k.Name)
	m.Note("Register(%v)", name)
	err := m.registry.Register(k)
	m.Implemented(err)

	_, taken := m.accepted[k.Name]
	valid := k.Name != "" && !strings.Contains(k.Name, "/")
	switch {
	case !valid && err == nil:
		m.Fail("valid-names", "no error", "an error", "Register accepted %v, which is not a valid name.", name)
	case taken && err == nil:
		m.Fail("duplicate-names", "no error", "an error", "Register accepted %v a second time.", name)
	case valid && !taken && err != nil:
		m.Fail("valid-names", err, "no error", "Register rejected %v, a valid name that wasn't registered yet.", name)
	case err == nil:
		m.accepted[k.Name] = k
	}
}

func (m *model) lookup(name string) {
	m.Note("Lookup(%v)", story.Quoted(name))
	got, found := m.registry.Lookup(name)

	want, registered := m.accepted[name]
	switch {
	case found != registered:
		m.Fail("valid-names", found, registered, "Lookup must report whether Register has accepted exactly that name.")
	case found && got != want:
		m.Fail("duplicate-names", nil, nil, "Lookup did not return the first kind of that name, with all its fields.")
	}
}

// list calls Kinds. The caller then overwrites the result, or keeps it.
func (m *model) list(overwrite bool) {
	m.Note("Kinds()")
	got := m.registry.Kinds()

	if want := slices.Sorted(maps.Keys(m.accepted)); !slices.Equal(got, want) {
		m.Fail("listing-the-kinds", quoted(got), quoted(want), "Kinds must return the %d accepted names, in sorted order.", len(want))
	}
	if overwrite {
		m.Note("the caller overwrites the result, up to its capacity")
		clear(got[:cap(got)])
	}
	m.Unchanged(got, "listing-the-kinds", "A slice that Kinds had returned earlier")
}

// hosts calls Hosts. The caller then overwrites the result, or keeps it.
func (m *model) hosts(members []cluster.Member, kind string, overwrite bool) {
	const read = "members-that-can-host-a-kind"
	var want []cluster.Member
	before := slices.Clone(members)
	for i, member := range before {
		before[i].Kinds = slices.Clone(member.Kinds)
		if member.Status == cluster.Up && member.Hosts(kind) {
			want = append(want, before[i])
		}
	}

	m.Note("Hosts(%v, %v)", memberList(before), story.Quoted(kind))
	got := kinds.Hosts(members, kind)

	switch {
	case !sameMembers(members, before):
		m.Fail(read, memberList(members), memberList(before), "Hosts modified the members that it was given.")
	case ids(got) != ids(want):
		m.Fail(read, ids(got), ids(want), "Hosts must return the %d members that are up and have the kind, in their original order.", len(want))
	case !sameMembers(got, want):
		m.Fail(read, fmt.Sprintf("%+v", got), fmt.Sprintf("%+v", want), "Hosts must return each member with all its fields.")
	}
	if overwrite {
		m.Note("the caller overwrites the result, up to its capacity")
		clear(got[:cap(got)])
	}
	if !sameMembers(members, before) {
		m.Fail(read, ids(members), ids(before), "The result of Hosts shares its memory with the slice that Hosts was given.")
	}
	m.Unchanged(got, read, "A slice that Hosts had returned earlier")
}

func sameMembers(a, b []cluster.Member) bool { return len(a)+len(b) == 0 || reflect.DeepEqual(a, b) }

// A memberList prints what Hosts needs to know about its first few members.
type memberList []cluster.Member

func (l memberList) String() string {
	var texts []string
	for _, m := range l[:min(len(l), 4)] {
		texts = append(texts, fmt.Sprintf("%s %v %v", m.ID, m.Status, quoted(m.Kinds)))
	}
	if more := len(l) - len(texts); more > 0 {
		texts = append(texts, fmt.Sprint(more, " more"))
	}
	return "{" + strings.Join(texts, ", ") + "}"
}

func quoted(names []string) (all []story.Quoted) {
	for _, name := range names {
		all = append(all, story.Quoted(name))
	}
	return all
}
