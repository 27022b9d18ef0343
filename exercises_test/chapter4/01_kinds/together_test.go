package kinds_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	kinds "github.com/protocluster/workshop/chapters/chapter4/01_kinds"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// The other tests check the rules one by one. These check them together, and run once the others pass.

// similarNames has groups of names that are easy to confuse, to reject or to sort wrongly.
var similarNames = [][]string{
	{"user", "order", "cart", "sensor"},
	{"user", "", "user/", "/user", "shop/user", "shop", "a/b/c"},
	{"user", "User", "USER", "Zone", "admin"},
	{"user", " user", "user ", " ", "user\n", "us er"},
	{"user", "users", "superuser", "use", "u"},
	{"user9", "user10", "user09", "9", "10"},
	{"user", "order", "user,order", "user order", "user:order", "user|order", "user\x00order"},
	{"user", "user.v2", "user-v2", "user_v2", `user\v2`, "user%2Fv2"},
	{"user", "*", "us?r", ".", "..", "%s"},
	{"zoë", "zoe", "élan", "用户", "į", "🙂"},
	{strings.Repeat("x", 300), strings.Repeat("x", 300) + "a", strings.Repeat("x", 300) + "/", strings.Repeat("x", 5000)},
}

func TestKinds_FollowsAllRules(t *testing.T) {
	story.Model(t, 100, "In any sequence of calls, your code does what the README says.", func(p *story.Play) []story.Move {
		m, other := newModel(p), newModel(p)
		names := story.Pick(p, similarNames...)
		name := func() string { return story.Pick(p, names...) }
		plain := kind("")
		var members []cluster.Member

		register := func() {
			k := story.Pick(p, plain, kindWithOptions(), plain, kindWithOptions(), cluster.Kind{})
			k.Name = name()
			m.register(k)
		}
		newMember := func() cluster.Member {
			return cluster.Member{
				ID:      fmt.Sprint("n", 1+len(members)*7%100), // not in order
				Address: story.Pick(p, "10.0.0.1:8090", "10.0.0.2:8090", ""),
				Status:  story.Pick(p, cluster.Up, cluster.Down, cluster.Up, cluster.Leaving, cluster.Up, cluster.Joining),
				Kinds:   []string{name(), name(), name()}[:story.Pick(p, 1, 2, 3, 0)],
				Weight:  story.Pick(p, 0, 2, 0.5),
			}
		}
		replaceLastMember := func() { // in the same array, so a cached answer would be stale
			if len(members) > 0 {
				members[len(members)-1] = newMember()
			}
		}
		return []story.Move{
			{Weight: 5, Do: register},
			{Weight: 4, Do: func() { m.lookup(name()) }},
			{Weight: 3, Do: func() { m.list(story.Pick(p, false, true)) }},
			{Weight: 3, Do: func() { m.hosts(members, name(), story.Pick(p, false, true)) }},
			{Weight: 2, Do: func() { members = append(members, newMember()) }},
			{Weight: 1, Do: replaceLastMember},
			{Weight: 1, Do: func() { p.Note("the test switches to its other Registry"); m, other = other, m }},
		}
	})
}

// kindWithOptions returns a kind with its own props, and with other fields that a copy could omit.
func kindWithOptions() cluster.Kind {
	k := cluster.NewKind("", kind("").Props, cluster.WithBackground(func(context.Context, *cluster.Cluster) {}))
	k.IdleTimeout, k.MaxActive, k.MaxQueuedBytes = time.Minute, 1000, 1<<20
	k.NoLoadShedding = true
	cluster.Strict()(&k)
	return k
}

func TestKinds_HasNoSizeLimit(t *testing.T) {
	advice := story.Failure{Lesson: "Check for a fixed limit, and for code that only large inputs reach."}
	story.Script(t, "The rules hold for thousands of kinds and members.", advice, func(p *story.Play) {
		const many = 2100
		m := newModel(p)
		name := func(i int) string { return fmt.Sprint("kind", i*11%many) }
		p.Repeat(many, func(i int) { m.register(kind(name(i))) })
		p.Repeat(many, func(i int) { m.lookup(name(i)) })
		p.Repeat(many, func(i int) { m.register(kind(name(i))) })
		m.list(true)
		m.list(false)

		members := make([]cluster.Member, many)
		for i := range members {
			members[i] = cluster.Member{ID: fmt.Sprint("n", i), Status: cluster.Up, Kinds: []string{name(i), "user"}}
			members[0].Kinds = append(members[0].Kinds, name(i))
		}
		m.hosts(members, "user", true)
		m.hosts(members, name(many-1), false)
	})
}

func TestRegistry_ConcurrentReaders(t *testing.T) {
	story.AfterExamples(t)
	story.Bubble(t, "Several goroutines can read the table of kinds at once.", func(_ *testing.T, s *story.Story) {
		register(s, kinds.New(), kind("user"))
		s.Restart()
		k, names := kind(""), make([]string, 200)
		for i := range names {
			names[i] = fmt.Sprint("kind", i*37%len(names))
		}
		want := slices.Sorted(slices.Values(names))

		story.Contend(10, func(round *story.Round) {
			r := kinds.New()
			for _, k.Name = range names {
				_ = r.Register(k) // Kinds shows whether it worked
			}

			var first, second []string
			var foundFirst, foundLast bool
			round.Together(nil,
				func() { first = r.Kinds(); _, foundFirst = r.Lookup(names[0]) },
				func() { _, foundLast = r.Lookup(names[len(names)-1]); second = r.Kinds() },
			)

			if !slices.Equal(first, want) || !slices.Equal(second, want) || !slices.Equal(r.Kinds(), want) || !foundFirst || !foundLast {
				s.Fatal(story.Failure{
					Happened: "After 200 calls of Register, two goroutines called Kinds and Lookup at once, and a result was wrong.",
					Lesson:   "Check whether a method that reads the table also changes it, for example by sorting. A read lock admits several goroutines.",
					Read:     "concurrency",
				})
			}
		})
	})
}

// The race detector reports any memory that the calls share.
func TestHosts_ConcurrentUse(t *testing.T) {
	story.AfterExamples(t)
	story.Bubble(t, "Several goroutines can call Hosts with the same members.", func(_ *testing.T, s *story.Story) {
		register(s, kinds.New(), kind("user"))
		s.Restart()
		members := []cluster.Member{
			{ID: "n2", Status: cluster.Up, Kinds: []string{"user", "cart"}},
			{ID: "n1", Status: cluster.Up, Kinds: []string{"order", "cart"}},
		}

		story.Contend(10, func(round *story.Round) {
			var users, orders []cluster.Member
			round.Together(nil,
				func() { users = kinds.Hosts(members, "user") },
				func() { orders = kinds.Hosts(members, "order") },
			)

			if got, want := ids(users)+" and "+ids(orders), "[n2] and [n1]"; got != want {
				s.Fatal(story.Failure{
					Happened: "Two goroutines called Hosts at once, for users and for orders.",
					Got:      got, Want: want,
					Lesson: "Check for memory that the calls share.", Read: "no-global-state",
				})
			}
		})
	})
}

func TestRegistry_ConcurrentWriters(t *testing.T) {
	story.AfterExamples(t)
	story.Bubble(t, "Once Register has returned, Lookup and Kinds both show the name, whatever other goroutines do.", func(_ *testing.T, s *story.Story) {
		register(s, kinds.New(), kind("user"))
		s.Restart()
		story.Contend(60, func(round *story.Round) {
			r := kinds.New()
			for i := range namesEach { // a small map doesn't hash a long name
				_ = r.Register(kind(fmt.Sprint("sensor", i)))
			}

			var one, other string
			round.Together(func() { r.Lookup(story.LongName()) },
				func() { one = registerAndRead(r, "cart") },
				func() { other = registerAndRead(r, "order") },
			)

			if listed := len(r.Kinds()); one == "" && other == "" && listed != 4*namesEach {
				one = fmt.Sprintf("Afterwards, Kinds listed %d names instead of %d.", listed, 4*namesEach)
			}
			if one != "" || other != "" {
				s.Fatal(story.Failure{
					Happened: "Two goroutines registered kinds at once. " + max(one, other),
					Lesson:   "Register must be atomic. Check for work that is split between two critical sections, or done on a copy that may be stale.",
					Read:     "concurrency",
				})
			}
		})
	})
}

const namesEach = 10

// registerAndRead registers names of its own, and names that every caller tries. It describes the first that it can't read back.
func registerAndRead(r *kinds.Registry, own string) (problem string) {
	k := kind("")
	for i := range namesEach {
		for _, k.Name = range []string{fmt.Sprint(own, i), fmt.Sprint("user", i)} {
			err := r.Register(k)
			got, found := r.Lookup(k.Name)
			listed := slices.Contains(r.Kinds(), k.Name)
			switch {
			case !found || !listed:
				return fmt.Sprintf("After Register(%q) returned %v, Lookup found it: %v, and Kinds listed it: %v.", k.Name, err, found, listed)
			case (err == nil) != (got == k):
				return fmt.Sprintf("Register(%q) returned %v, but Lookup shows that the other call won: %v.", k.Name, err, got != k)
			}
		}
	}
	return ""
}
