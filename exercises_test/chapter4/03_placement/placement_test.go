package placement_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	placement "github.com/protocluster/workshop/chapters/chapter4/03_placement"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Start reading here. Of three members, only n2 is up and hosts users.
func TestOwner_PicksTheOnlyEligibleMember(t *testing.T) {
	s := story.Begin(t, "user/ada belongs to n2, the only member that can host it.")
	ada := cluster.Identity{Kind: "user", Identity: "ada"}
	n1 := cluster.Member{ID: "n1", Address: "127.0.0.1:8081", Kinds: []string{"user"}, Status: cluster.Down}
	n2 := cluster.Member{ID: "n2", Address: "127.0.0.1:8082", Kinds: []string{"user"}, Status: cluster.Up}
	n3 := cluster.Member{ID: "n3", Address: "127.0.0.1:8083", Kinds: []string{"order"}, Status: cluster.Up}

	got, err := placement.Owner(ada, []cluster.Member{n1, n2, n3})

	s.Need(s.Did("Owner(user/ada)", err), story.Failure{Happened: "Owner failed, although n2 can host user/ada.", Read: "eligible-members"})
	if got.ID != "n2" {
		s.Fatal(story.Failure{Happened: "n1 is down, and n3 hosts only orders.", Got: got.ID, Want: "n2", Read: "eligible-members"})
	}
}

// local returns n members on one machine. Their addresses differ in only one digit, which
// is the hardest case for a hash function.
func local(n int) []cluster.Member {
	var members []cluster.Member
	for i := range n {
		members = append(members, cluster.Member{
			ID: fmt.Sprint("n", i+1), Address: fmt.Sprint("127.0.0.1:", 8081+i), Kinds: []string{"user"}, Status: cluster.Up,
		})
	}
	return members
}

func users(n int) []cluster.Identity {
	var ids []cluster.Identity
	for i := range n {
		ids = append(ids, cluster.Identity{Kind: "user", Identity: fmt.Sprint(i)})
	}
	return ids
}

// owner returns the owner of id, and fails the test if there is none.
func owner(s *story.Story, id cluster.Identity, members []cluster.Member) cluster.Member {
	m, err := placement.Owner(id, members)
	if err != nil {
		s.Need(s.Did(fmt.Sprintf("Owner(%s) among %d members", id, len(members)), err), story.Failure{
			Happened: fmt.Sprintf("%s has no owner, although a member is up and hosts its kind.", id),
			Lesson:   "An identity has an owner as long as at least one member can host it.", Read: "what-to-write",
		})
	}
	return m
}

func TestOwner_IsOrderIndependent(t *testing.T) {
	story.Seeds(t, 10, "The owner does not depend on the order of the members.", func(_ *testing.T, s *story.Story, r *rand.Rand) {
		members := local(5)
		for _, id := range users(100) {
			want := owner(s, id, members)
			other := shuffled(r, members)
			if got := owner(s, id, other); got.ID != want.ID {
				s.Note("n1", "owner of %s in %s: %s", id, names(members), want.ID)
				s.Note("n2", "owner of %s in %s: %s", id, names(other), got.ID)
				rejectFixedPosition(s, members, other)
				s.Fatal(story.Failure{
					Misconception: "a-place-in-a-list",
					Happened:      fmt.Sprintf("Two members list the same view in different orders, and disagree on the owner of %s.", id),
					Got:           got.ID, Want: want.ID,
					Lesson: "The order of the list must not matter. Check that each score depends only on the member and the " +
						"identity, and that you compare it with the highest score so far.",
					Otherwise: "Two calls with the same list returned different owners. The owner must depend only on the identity " +
						"and the members.",
					Read: "deterministic-results",
				}.If(owner(s, id, other).ID == got.ID && owner(s, id, members).ID == want.ID))
			}
		}
	})
}

// rejectFixedPosition fails the test if the first member, or the last, owns every identity in all the lists.
func rejectFixedPosition(s *story.Story, lists ...[]cluster.Member) {
	for position, i := range map[string]int{"first": 0, "last": len(lists[0]) - 1} {
		always := true
		for _, members := range lists {
			always = always && !slices.ContainsFunc(users(100), func(id cluster.Identity) bool { return owner(s, id, members).ID != members[i].ID })
		}
		if always {
			s.Fatal(story.Failure{
				Happened: "For a hundred identities and two orders of the members, Owner always returned the " + position + " member of the list.",
				Lesson: "The member with the highest score must win. Check that you update the best score together with the " +
					"best member, and that the score differs between members.",
				Read: "deterministic-results",
			})
		}
	}
}

func TestOwner_ConcurrentUse(t *testing.T) {
	s := story.Begin(t, "Owner is safe for concurrent use.")
	members, ids := local(3), users(300)
	alone := make([]string, len(ids))
	for i, id := range ids {
		alone[i] = owner(s, id, members).ID
	}
	wrong := make([]int, 4)
	var callers sync.WaitGroup
	for caller := range wrong {
		callers.Go(func() {
			for i, id := range ids {
				if m, err := placement.Owner(id, members); err != nil || m.ID != alone[i] {
					wrong[caller]++
				}
			}
		})
	}
	if callers.Wait(); slices.Max(wrong) > 0 {
		s.Fatal(story.Failure{
			Happened: fmt.Sprintf("Four goroutines looked up the owners of %d users concurrently.", len(ids)),
			Got:      fmt.Sprintf("wrong owners per goroutine: %v", wrong), Want: "none",
			Lesson: "Each call must return the same owner as it does alone. Check for state that calls share, such as a hash.Hash " +
				"or the members slice.",
			Read: "deterministic-results",
		})
	}
}

// childEnv is the environment variable that marks the test's child process.
const childEnv = "WORKSHOP_ANOTHER_PROCESS"

func TestOwner_IsSameInEveryProcess(t *testing.T) {
	if os.Getenv(childEnv) != "" {
		fmt.Println(owners(story.Begin(t, "The child process prints its owners.")))
		return
	}
	s := story.Begin(t, "Separate processes compute the same owner.")
	want := owners(s)
	command := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$") //nolint:gosec // runs the test binary itself
	command.Env = append(os.Environ(), childEnv+"=1")
	out, err := command.Output()
	if err != nil {
		t.Fatalf("child process failed: %v: %s", err, out)
	}
	got, _, _ := strings.Cut(string(out), "\n")
	s.Note("n1", "owners of user/1 to user/20: %s", want)
	s.Note("n2", "owners of user/1 to user/20: %s", got)
	if got != want {
		s.Fatal(story.Failure{
			Misconception: "a-seed-of-its-own",
			Happened:      "Two processes with the same view computed different owners.",
			Lesson: "Every process must compute the same scores. Check for per-process inputs, such as a hash/maphash seed or a " +
				"pointer's address.",
			Read: "deterministic-results",
		})
	}
}

// owners returns the owners of twenty users among three members.
func owners(s *story.Story) string {
	var all []string
	for _, id := range users(20) {
		all = append(all, owner(s, id, local(3)).ID)
	}
	return strings.Join(all, " ")
}

func TestOwner_SpreadsEvenly(t *testing.T) {
	s := story.Begin(t, "Identities are spread evenly, to within 10%, even if the addresses differ in only one digit.")
	for _, n := range []int{2, 3, 5} {
		const each = 6000
		members := local(n)
		owned := map[string]int{}
		for _, id := range users(each * n) {
			owned[owner(s, id, members).ID]++
		}
		for _, m := range members {
			s.Note("", "%s at %s owns %.1f%% of %d", m.ID, m.Address, 100*float64(owned[m.ID])/float64(each*n), each*n)
		}
		for _, m := range members {
			if got := owned[m.ID]; got < each*9/10 || got > each*11/10 {
				s.Fatal(story.Failure{
					Misconception: "any-hash-will-do",
					Happened:      fmt.Sprintf("%d identities are spread unevenly over %d members.", each*n, n),
					Got:           fmt.Sprintf("%s owns %d", m.ID, got), Want: fmt.Sprintf("%d to %d", each*9/10, each*11/10),
					Lesson: "Each member must own about the same share. Check that the score hashes the address together with the " +
						"identity, that it goes through Mix, and that the highest score wins.",
					Otherwise: "One member owns every identity. Check that the score depends on both the member and the identity, " +
						"and that you keep the highest score so far.",
					Read: "even-spread",
				}.If(len(owned) > 1))
			}
		}
	}
}

func TestOwner_MinimizesMoves(t *testing.T) {
	s := story.Begin(t, "When a member leaves, only its identities move. When it returns, the same identities move back.")
	members := local(5)
	without := members[:4]
	moved, total := 0, 5000
	first := map[cluster.Identity]string{}
	for _, id := range users(total) {
		before, after := owner(s, id, members), owner(s, id, without)
		first[id] = before.ID
		if before.ID != after.ID {
			moved++
		}
		if before.ID != after.ID && before.ID != "n5" {
			s.Note("", "%s is on %s", id, before.ID)
			s.Note("", "n5 leaves")
			s.Note("", "%s is on %s", id, after.ID)
			s.Fatal(story.Failure{
				Misconception: "counting-members",
				Happened:      fmt.Sprintf("n5 left, and %s moved from %s to %s, although neither of them left.", id, before.ID, after.ID),
				Lesson: "Only the departed member's identities may move. Check whether a score depends on the number of members " +
					"or on a position, as hash modulo n does.",
				Read: "minimizing-moves",
			})
		}
	}
	for _, id := range users(100) {
		if before, again := first[id], owner(s, id, members).ID; again != before {
			s.Fatal(story.Failure{
				Happened: fmt.Sprintf("%s was on %s. n5 left and rejoined, so the members are the same as at the start.", id, before),
				Got:      again, Want: before,
				Lesson: "The same members must give the same owner. Check whether Owner remembers anything between calls, or " +
					"depends on the order of the list.",
				Read: "deterministic-results",
			})
		}
	}
	if most := total/5 + total*3/100; moved == 0 || moved > most {
		s.Fatal(story.Failure{
			Happened: "One of five members left.", Got: fmt.Sprintf("%d of %d identities moved", moved, total), Want: fmt.Sprintf("some, at most %d", most),
			Lesson: "Only the departed member's identities should move, which is about a fifth of them.", Read: "minimizing-moves",
		})
	}
}

func TestOwner_SkipsIneligibleMembers(t *testing.T) {
	s := story.Begin(t, "Only a member that is up and hosts the kind can own an identity.")
	members := local(6)
	members[1].Status, members[2].Status, members[3].Status = cluster.Joining, cluster.Leaving, cluster.Down
	members[4].Kinds = []string{"order"}
	able := []cluster.Member{members[0], members[5]}
	for _, id := range users(500) {
		if got, want := owner(s, id, members).ID, owner(s, id, able).ID; got != want {
			s.Fatal(story.Failure{
				Misconception: "every-member-counts",
				Happened:      fmt.Sprintf("Only n1 and n6 can host %s: n2 is joining, n3 is leaving, n4 is down, and n5 hosts only orders.", id),
				Got:           got, Want: want + ", the owner without those four",
				Lesson:    "Skip the members that can't host the identity, then compare the scores of the rest.",
				Otherwise: "Members that can't host an identity changed its owner. The result must be the same as without them.",
				Read:      "eligible-members",
			}.If(got != "n1" && got != "n6"))
		}
	}
	if got := owner(s, cluster.Identity{Kind: "order", Identity: "7"}, members).ID; got != "n5" {
		s.Fatal(story.Failure{
			Misconception: "every-member-counts", Happened: "order/7 was not placed on the only member that hosts orders.", Got: got, Want: "n5",
			Lesson: "Skip the members that can't host the identity, then compare the scores of the rest.", Read: "eligible-members",
		})
	}
}

func TestOwner_DoesNotModifyInput(t *testing.T) {
	s := story.Begin(t, "Owner does not modify the list of members.")
	members := local(5)
	slices.Reverse(members)
	members[2].Status = cluster.Down
	names := func() (all []string) {
		for _, m := range members {
			all = append(all, m.ID)
		}
		return all
	}
	before := names()
	for _, id := range users(20) {
		owner(s, id, members)
	}
	if after := names(); !slices.Equal(after, before) {
		s.Fatal(story.Failure{
			Misconception: "sorts-what-it-was-lent",
			Happened:      "Owner modified the slice it was given.",
			Got:           fmt.Sprint(after, " after the call"), Want: fmt.Sprint(before, ", unchanged"),
			Lesson: "The slice belongs to the caller, and other goroutines may be reading it. Scan it once, or sort a copy.", Read: "deterministic-results",
		})
	}
}

func TestOwner_BreaksTiesByGreaterID(t *testing.T) {
	s := story.Begin(t, "Ties between equal scores are broken the same way everywhere.")
	members := local(1)
	members = append(members, members[0])
	members[1].ID = "n2" // n1 after a restart, while the old entry is still in the view
	for _, id := range users(20) {
		one, other := owner(s, id, members), owner(s, id, []cluster.Member{members[1], members[0]})
		if one.ID != "n2" || other.ID != "n2" {
			s.Note("m1", "owner of %s among n1, n2: %s", id, one.ID)
			s.Note("m2", "owner of %s among n2, n1: %s", id, other.ID)
			s.Fatal(story.Failure{
				Misconception: "list-order-breaks-ties",
				Happened:      "n1 restarted as n2 at the same address, and both are in the view. They have the same score.",
				Got:           fmt.Sprintf("%s, and %s with the list reversed", one.ID, other.ID), Want: "n2 both times, because its ID is greater",
				Lesson: "Members may list the view in different orders, so position can't break a tie. If the scores are " +
					"equal, compare the IDs.",
				Otherwise: "Of two members with the same score, the one with the greater ID must win.",
				Read:      "breaking-ties",
			}.If(one.ID != other.ID))
		}
	}
}

func TestOwner_IsStableAcrossRestart(t *testing.T) {
	s := story.Begin(t, "A member that restarts at the same address keeps its identities.")
	before, after := local(3), local(3)
	after[1].ID = "n2-restarted"
	for _, id := range users(300) {
		was, is := owner(s, id, before), owner(s, id, after)
		if was.Address != is.Address {
			s.Fatal(story.Failure{
				Misconception: "scores-by-id",
				Happened:      fmt.Sprintf("n2 restarted with a new ID, as it would in a deployment, and %s moved.", id),
				Got:           is.Address, Want: was.Address,
				Lesson: "A restart at the same address must move nothing. Check that the score uses the member's address, not its " +
					"ID.",
				Read: "restarts-and-similar-names",
			})
		}
	}
}

func TestOwner_HashesKindAndIdentity(t *testing.T) {
	s := story.Begin(t, "Identities are placed independently, even if they share a part or concatenate to the same string.")
	members := local(3)
	for i := range members {
		members[i].Kinds = []string{"user", "users"}
	}
	for _, row := range []struct {
		prefix string // added to the user identity, but not to the users identity
		f      story.Failure
	}{
		{"s", story.Failure{
			Misconception: "one-string",
			Happened:      "Pairs like user/s1 and users/1 are always placed on the same member.",
			Lesson: "Different identities must be placed independently. These pairs concatenate to the same text, so check that " +
				"the hash has a separator after the kind.",
		}},
		{"", story.Failure{
			Misconception: "the-kind-is-no-part-of-it",
			Happened:      "Pairs like user/1 and users/1 are always placed on the same member.",
			Lesson:        "Different identities must be placed independently. Check that the hash includes the kind.",
		}},
	} {
		same, total := 0, 600
		for i := range total {
			one := owner(s, cluster.Identity{Kind: "user", Identity: fmt.Sprint(row.prefix, i)}, members)
			if one.ID == owner(s, cluster.Identity{Kind: "users", Identity: fmt.Sprint(i)}, members).ID {
				same++
			}
		}
		if same > total/2 {
			row.f.Got, row.f.Want, row.f.Read = fmt.Sprintf("%d of %d pairs", same, total), fmt.Sprint("about ", total/3), "restarts-and-similar-names"
			rejectWeakHash(s, members, row.prefix, "users", row.f)
			s.Fatal(row.f)
		}
	}
}

func TestOwner_UsesUnambiguousSeparator(t *testing.T) {
	s := story.Begin(t, "Identities are placed independently, whatever characters they contain.")
	members := local(3)
	for _, sep := range []string{":", "-", "_", ".", ",", ";", "|", "#", "@", "+", "=", " "} {
		for i := range members {
			members[i].Kinds = []string{"user", "user" + sep + "eu"}
		}
		same, total := 0, 100
		for i := range total {
			one := owner(s, cluster.Identity{Kind: "user", Identity: fmt.Sprint("eu", sep, i)}, members)
			if one.ID == owner(s, cluster.Identity{Kind: "user" + sep + "eu", Identity: fmt.Sprint(i)}, members).ID {
				same++
			}
		}
		if same > total*3/4 {
			f := story.Failure{
				Misconception: "a-sign-between",
				Happened:      fmt.Sprintf("Pairs like user/eu%s1 and user%seu/1 are always placed on the same member.", sep, sep),
				Got:           fmt.Sprintf("%d of %d pairs", same, total), Want: fmt.Sprint("about ", total/3),
				Lesson: "A character that can appear in a kind or an identity is ambiguous as a separator. Use a " +
					"slash, which can't appear in a kind, or the byte 0xff, which can't appear in UTF-8 text.",
				Read: "restarts-and-similar-names",
			}
			rejectWeakHash(s, members, "eu"+sep, "user"+sep+"eu", f)
			s.Fatal(f)
		}
	}
}

// rejectWeakHash is called when user/<prefix>N and <kind>/N share an owner too often, which f blames on equal
// inputs to the hash. Equal inputs would share an owner for every N, so if any pair doesn't, it reports that instead.
func rejectWeakHash(s *story.Story, members []cluster.Member, prefix, kind string, f story.Failure) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 100 {
		n := fmt.Sprint(r.Uint64()) // long enough for even a weak hash to scatter
		one := owner(s, cluster.Identity{Kind: "user", Identity: prefix + n}, members)
		other := owner(s, cluster.Identity{Kind: kind, Identity: n}, members)
		if one.ID != other.ID {
			f.Misconception = "different-hashes-are-enough"
			f.Happened = fmt.Sprintf("Pairs like user/%s1 and %s/1 share an owner too often. With longer numbers, some of them don't.", prefix, kind)
			f.Lesson = "Your scores tell these identities apart, but don't scatter similar ones. Check that the whole hash goes through Mix."
			f.Read = "what-to-write"
			s.Fatal(f)
		}
	}
}

func TestOwner_FailsWithoutHost(t *testing.T) {
	s := story.Begin(t, "If no member can host the kind, the error includes the identity and the members.")
	members, id := local(3), cluster.Identity{Kind: "sensor", Identity: "7"}
	owner(s, users(1)[0], members)
	got, err := placement.Owner(id, members)
	noHost, ok := errors.AsType[*cluster.NoHostError](s.Did("Owner(sensor/7)", err))
	if !ok || noHost.ID != id || len(noHost.Members) != len(members) {
		s.Fatal(story.Failure{
			Misconception: "nobody-is-somebody",
			Happened:      "None of the three members hosts sensors.",
			Got:           fmt.Sprintf("owner %q, error %v", got.ID, err),
			Want:          "a *cluster.NoHostError with sensor/7 and the three members",
			Lesson:        "The caller needs to know that a retry may succeed, because a member that hosts sensors may be about to join.",
			Otherwise: "If no member is up and hosts the kind, Owner must return a *cluster.NoHostError with the identity and all " +
				"the members.",
			Read: "when-no-member-is-eligible",
		}.If(err == nil))
	}
	members[0].Status, members[1].Status, members[2].Status = cluster.Joining, cluster.Leaving, cluster.Down
	for _, none := range [][]cluster.Member{nil, members} {
		got, err := placement.Owner(users(1)[0], none)
		if noHost, ok := errors.AsType[*cluster.NoHostError](err); !ok || len(noHost.Members) != len(none) {
			s.Fatal(story.Failure{
				Misconception: "any-host-beats-none",
				Happened:      fmt.Sprintf("None of the members %s is up.", names(none)),
				Got:           fmt.Sprintf("owner %q, error %v", got.ID, err), Want: "a *cluster.NoHostError with those members",
				Lesson: "A member that isn't up can't host an actor, even if no other member can.",
				Otherwise: "If no member is up and hosts the kind, Owner must return a *cluster.NoHostError with the identity and " +
					"all the members.",
				Read: "when-no-member-is-eligible",
			}.If(got.ID != ""))
		}
	}
}

// Limitation: members with different views may compute different owners.
func TestLimitation_ViewsDisagreeOnOwner(t *testing.T) {
	story.Seeds(t, 10, "Members with different views may disagree on the owner of an identity.", func(_ *testing.T, s *story.Story, r *rand.Rand) {
		members := local(4)
		gone := r.IntN(len(members))
		fewer := slices.Delete(slices.Clone(members), gone, gone+1)
		for _, id := range users(100) {
			one, other := owner(s, id, members), owner(s, id, fewer)
			if one.ID != other.ID {
				s.Note("m1", "sees %s: %s is on %s", names(members), id, one.ID)
				s.Note("m2", "sees %s: %s is on %s", names(fewer), id, other.ID)
				return
			}
		}
		s.Note("", "both views agree on the owners of 100 users")
	})
}

func names(members []cluster.Member) string {
	var all []string
	for _, m := range members {
		all = append(all, m.ID)
	}
	return fmt.Sprint(all)
}

func shuffled(r *rand.Rand, members []cluster.Member) []cluster.Member {
	all := slices.Clone(members)
	r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}
