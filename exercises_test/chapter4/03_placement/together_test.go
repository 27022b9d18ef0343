package placement_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	placement "github.com/protocluster/workshop/chapters/chapter4/03_placement"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// The other tests check the rules one by one. These check them together, and run once the others pass.

// addressFormats has the ways in which the addresses of a cluster may differ.
var addressFormats = []string{
	"127.0.0.1:808%d", "10.0.0.%d:8090", "10.%d.0.1:8090", "[2001:db8::%d]:8090", "localhost:1%d",
	"node-%d.members.production.svc.cluster.local:8090", strings.Repeat("long.", 15) + "example:%d",
}

var identityFormats = []string{
	"%d", "%08d", "ann.%d@example.com", "shop/%d/cart", "用户%d", "%d-0000-4000-8000-000000000000", strings.Repeat("x", 70) + "%d",
}

func TestOwner_FollowsAllRules(t *testing.T) {
	story.Model(t, 60, "However the members change, Owner does what the README says.", func(p *story.Play) []story.Move {
		m := newModel(p)
		addresses, identities := story.Pick(p, addressFormats...), story.Pick(p, identityFormats...)
		weight := story.Pick(p, 0.0, 2)

		owner := func() {
			m.owner(cluster.Identity{Kind: story.Pick(p, "user", "order", "user"), Identity: fmt.Sprintf(identities, story.Pick(p, 1, 2, 3))})
		}
		serial := 0
		newID := func() string { // as strings, n9 is greater than n10, and than N9
			serial++
			return fmt.Sprint(story.Pick(p, "n", "n9", "N", "n10", "a-"), serial)
		}
		kinds := func() []string {
			return slices.Clone(story.Pick(p, []string{"user"}, []string{"user", "order"}, []string{"order", "user", "cart"},
				[]string{"order"}, []string{"user", "user"}, []string{"users", "User", "use"}, nil))
		}
		status := func() cluster.Status {
			return story.Pick(p, cluster.Up, cluster.Down, cluster.Up, cluster.Leaving, cluster.Up, cluster.Joining, cluster.Up)
		}
		add := func() {
			address := fmt.Sprintf(addresses, story.Pick(p, 1, 2, 3, 4, 5, 6, 7))
			m.add(cluster.Member{ID: newID(), Address: address, Status: status(), Kinds: kinds(), Weight: weight})
		}
		withMember := func(change func(i int)) func() {
			return func() {
				if len(m.members) > 0 {
					change(story.Pick(p, 0, 1, 2, 3, 4, 5, 6, 7) % len(m.members))
				}
			}
		}
		return []story.Move{
			{Weight: 12, Do: owner},
			{Weight: 5, Do: add},
			{Weight: 2, Do: withMember(m.remove)},
			{Weight: 2, Do: withMember(m.swapWithFirst)},
			{Weight: 2, Do: withMember(func(i int) { m.setStatus(i, status()) })},
			{Weight: 2, Do: withMember(func(i int) { m.restart(i, newID(), kinds()) })},
			{Weight: 1, Do: func() { p.Note("a day passes"); story.Advance(24 * time.Hour) }},
		}
	})
}

func TestOwner_HasNoSizeLimit(t *testing.T) {
	advice := story.Failure{Lesson: "Check for a fixed limit, and for code that only large inputs reach."}
	story.Script(t, "The rules hold for more than a thousand members.", advice, func(p *story.Play) {
		m := newModel(p)
		members, ids := local(1100), users(4)
		lookUp := func() { p.Repeat(len(ids), func(i int) { m.owner(ids[i]) }) }
		p.Repeat(len(members), func(i int) { m.add(members[i]) })
		lookUp()

		p.Note("the list is reversed")
		slices.Reverse(m.members)
		lookUp()

		p.Repeat(len(members)-1, func(i int) { m.setStatus(i, cluster.Down) })
		lookUp()
	})
}

func TestOwner_TellsAllIdentitiesApart(t *testing.T) {
	story.Sequential(t)
	s := story.Begin(t, "Any two identities are placed independently, however long or similar they are.")
	for _, pair := range similarIdentities() {
		a, _ := cluster.ParseIdentity(pair[0]) // all of them are valid
		b, _ := cluster.ParseIdentity(pair[1])
		if alwaysShareOwner(s, a, b) {
			s.Fatal(story.Failure{
				Happened: fmt.Sprintf("%v and %v had the same owner in each of 40 different clusters.", shown(a), shown(b)),
				Lesson:   "Check what your hash receives for these two. It needs every byte of both parts, and must show where the kind ends.",
				Read:     "restarts-and-similar-names",
			})
		}
	}
}

func similarIdentities() [][2]string {
	pairs := [][2]string{
		{"user/order", "order/user"}, {"user/user", "order/order"}, {"user/12", "user/21"}, {"user/1", "user/01"},
		{"user/ann", "user/Ann"}, {"user/1", "User/1"}, {"user/é", "user/è"}, {"user/ā", "user/ȁ"},
		{"user/a/1", "user/a/2"}, {"user/a/1", "user/b/1"}, {"user/a/1", "user/a//1"}, {"user/a/../1", "user/1"},
		{"user/1", "user/1/"}, {"user/1", "user//1"}, {"user/a/1", "user/a1"}, {"user/1", "user/user/1"}, {"user/s1", "users/1"},
		{"user/1", "ser/1u"},
	}
	for _, n := range []int{20, 256, 5000, 70_000} {
		x := strings.Repeat("x", n)
		pairs = append(pairs, [2]string{"user/" + x + "1", "user/" + x + "2"}, [2]string{"user/1" + x, "user/2" + x},
			[2]string{"user/" + x + "1" + x, "user/" + x + "2" + x}, [2]string{x + "a/1", x + "b/1"})
	}

	separators := []string{"::", "--", "__", "||", "->", ", ", "\r\n", "\x00\x00", "\ufffd", "\uffff", "\U0010ffff"}
	for c := range rune(256) {
		if c != '/' {
			separators = append(separators, string(c))
		}
	}
	for _, sep := range separators {
		pairs = append(pairs, [2]string{"a" + sep + "b/c", "a/b" + sep + "c"}, [2]string{"b" + sep + "c/a", "c/a" + sep + "b"},
			[2]string{"user/a", "user/a" + sep}, [2]string{"user/a", "user/" + sep + "a"})
	}
	return pairs
}

// alwaysShareOwner tries 40 clusters of two members. Independent identities agree in all of them once in 2^40 times.
func alwaysShareOwner(s *story.Story, a, b cluster.Identity) bool {
	members := local(2)
	for i := range 40 {
		for j := range members {
			members[j].Address = fmt.Sprintf("10.%d.%d.1:8090", i, j)
			members[j].Kinds = []string{a.Kind, b.Kind}
		}
		if owner(s, a, members).ID != owner(s, b, members).ID {
			return false
		}
	}
	return true
}

func TestOwner_SpreadsAnyNamesEvenly(t *testing.T) {
	story.Sequential(t)
	s := story.Begin(t, "Identities are spread evenly, whatever they and the addresses look like.")
	const each = 700 // a fair hash misses that by a quarter less than once in a billion times
	for i, addresses := range addressFormats {
		members := local([]int{8, 3, 4}[i%3])
		for j := range members {
			members[j].Address = fmt.Sprintf(addresses, j+1)
		}

		owned := map[string]int{}
		for n := range each * len(members) {
			owned[owner(s, cluster.Identity{Kind: "user", Identity: fmt.Sprintf(identityFormats[i], n)}, members).ID]++
		}

		for _, m := range members {
			if got := owned[m.ID]; got < each*3/4 || got > each*5/4 {
				s.Fatal(story.Failure{
					Happened: fmt.Sprintf("%d members, at addresses like %s, shared identities like user/%s.",
						len(members), m.Address, fmt.Sprintf(identityFormats[i], 1)),
					Got: fmt.Sprintf("%s owns %d", m.ID, got), Want: fmt.Sprint("about ", each),
					Lesson: "Check that the whole address and the whole identity go into one hash, and that the result goes through Mix.",
					Read:   "even-spread",
				})
			}
		}
	}
}

// If scores are often equal, the IDs decide, and those change in a restart.
func TestOwner_IsStableAcrossFullRestart(t *testing.T) {
	story.Sequential(t)
	s := story.Begin(t, "If all the members of a large cluster restart, no identity moves.")
	before, after := local(100), local(100)
	for i := range after {
		before[i].ID, after[i].ID = fmt.Sprint("n", 100+i), fmt.Sprint("n", 999-i)
	}

	for _, id := range users(3000) {
		if was, is := owner(s, id, before), owner(s, id, after); was.Address != is.Address {
			s.Fatal(story.Failure{
				Happened: fmt.Sprintf("A hundred members restarted with new IDs, and %s moved.", id),
				Got:      is.Address, Want: was.Address,
				Lesson: "The two addresses may have the same score. Check that you compare all the bits of the hash.",
				Read:   "restarts-and-similar-names",
			})
		}
	}
}

func TestOwner_ConcurrentViews(t *testing.T) {
	story.AfterExamples(t)
	story.Bubble(t, "Concurrent calls with different members don't affect each other.", func(_ *testing.T, s *story.Story) {
		members, ids := local(6), users(20)
		views := [2][]cluster.Member{members[:3], members[3:]}
		var alone [2][]string
		for v, view := range views {
			for _, id := range ids {
				alone[v] = append(alone[v], owner(s, id, view).ID)
			}
		}

		story.Contend(40, func(round *story.Round) {
			var got [2][]string
			lookUp := func(v int) {
				for _, id := range ids {
					m, _ := placement.Owner(id, views[v]) // an error shows as an empty ID
					got[v] = append(got[v], m.ID)
				}
			}
			round.Together(nil, func() { lookUp(0) }, func() { lookUp(1) })

			if !slices.Equal(got[0], alone[0]) || !slices.Equal(got[1], alone[1]) {
				s.Fatal(story.Failure{
					Happened: "One goroutine placed twenty users among n1 to n3, while another placed them among n4 to n6.",
					Got:      got, Want: alone,
					Lesson: "Each call must return the same owner as it does alone. Check for state that calls share, even under a lock.",
					Read:   "deterministic-results",
				})
			}
		})
	})
}
