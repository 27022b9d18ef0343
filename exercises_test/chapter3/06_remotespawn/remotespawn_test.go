package remotespawn_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	remotespawn "github.com/protocluster/workshop/chapters/chapter3/06_remotespawn"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

const address = "10.0.0.2:8081"

// node is a fake node that receives spawn requests. It implements remotespawn.System.
type node struct {
	*remotespawn.Activator
	s       *story.Story
	kinds   map[string]*actor.Props
	running map[string]*actor.Props // running actors, keyed by name
	last    *actor.PID              // the last PID that SpawnNamed returned
	count   int                     // the total number of actors started
	replies map[string]*actor.PID   // the last PID that Spawn returned, keyed by request ID
}

func newNode(s *story.Story) *node {
	nobody := func(actor.Context) {}
	n := &node{s: s, replies: map[string]*actor.PID{}, running: map[string]*actor.Props{}, kinds: map[string]*actor.Props{"cart": actor.PropsFromFunc(nobody), "clerk": actor.PropsFromFunc(nobody)}}
	n.Activator = remotespawn.New(address, n, n.kinds)
	return n
}

// SpawnNamed behaves like that of an actor.System without a remote, which returns local
// PIDs.
func (n *node) SpawnNamed(props *actor.Props, name string) (*actor.PID, error) {
	if name == "" {
		name = fmt.Sprint("$", n.count)
	}
	if n.running[name] != nil {
		return nil, fmt.Errorf("spawn %q: %w", name, actor.ErrNameTaken)
	}
	n.running[name] = props
	n.count++
	n.s.Note("node", "starts %s", name)
	n.last = actor.NewPID("local", name)
	return n.last, nil
}

// request sends a spawn request. It fails the test if a retry returns the same actor with a
// different address.
func (n *node) request(id, kind, name string) (*actor.PID, error) {
	n.s.NoteTo("caller", "node", "sends request %s for a %s named %q", id, kind, name)
	pid, err := n.Spawn(remotespawn.Request{ID: id, Kind: kind, Name: name})
	n.s.NoteTo("node", "caller", "replies %v, %v", pid, err)
	if first := n.replies[id]; first != nil && pid != nil && pid.ID == first.ID && pid.Address != first.Address {
		n.s.Fatal(story.Failure{
			Misconception: "remembers-the-local-pid",
			Happened:      "A retry returned the right actor, but with a different address.", Got: pid, Want: first,
			Lesson: "The reply to a retry goes to another node too. Store the PID that you returned, not the system's.",
			Read:   "returning-a-routable-pid",
		})
	}
	n.replies[id] = pid
	return pid, err
}

// must is like request, but fails the test unless it gets a PID.
func (n *node) must(id, kind, name string) *actor.PID {
	pid, err := n.request(id, kind, name)
	n.s.Need(err, story.Failure{Happened: "Spawn failed for a registered kind.", Lesson: "The request is valid, so it must succeed.", Read: "kinds"})
	if pid == nil {
		n.s.Fatal(story.Failure{Happened: "Spawn was called with a valid request.", Got: "neither a PID nor an error", Want: "a PID", Lesson: "The caller needs the PID to send messages to the new actor.", Read: "what-to-write"})
	}
	if n.count == 0 {
		n.s.Fatal(story.Failure{
			Happened: "A new node returned a PID without starting any actor.",
			Got:      fmt.Sprint("the PID ", pid), Want: "the PID of a new actor",
			Lesson: "The first request on a node must start an actor. Check that Spawn calls SpawnNamed, and that Activators " +
				"share no package-level state.",
			Read: "what-to-write",
		})
	}
	return pid
}

func TestSpawn_UsesKindAndName(t *testing.T) {
	s := story.Begin(t, "Spawn starts an actor with the requested kind and name.")
	n := newNode(s)
	n.must("1", "cart", "42")
	n.must("2", "clerk", "joe")
	if n.running["42"] != n.kinds["cart"] || n.running["joe"] != n.kinds["clerk"] || n.count != 2 {
		s.Fatal(story.Failure{Happened: "The requests were for a cart named 42 and a clerk named joe.", Got: fmt.Sprint(n.count, " actors, with the wrong kinds or names"), Want: "one of each", Lesson: "Look up the Props by r.Kind, and pass r.Name to SpawnNamed.", Read: "kinds"})
	}
}

func TestSpawn_RejectsUnknownKind(t *testing.T) {
	s := story.Begin(t, "Spawn returns ErrUnknownKind for a kind that isn't registered.")
	n := newNode(s)
	n.must("1", "cart", "42")
	for _, kind := range []string{"admin", "Cart", "car", ""} {
		pid, err := n.request("of "+kind, kind, "")
		if !s.Is(err, remotespawn.ErrUnknownKind) || pid != nil || n.count != 1 {
			s.Fatal(story.Failure{
				Misconception: "any-kind-will-do",
				Happened:      fmt.Sprintf("The node has the kinds cart and clerk, and the request was for %q.", kind),
				Got:           fmt.Sprintf("%v, %v; %d more started", pid, err, n.count-1),
				Want:          fmt.Sprintf("%v; none started", remotespawn.ErrUnknownKind),
				Lesson:        "Anyone who can reach the node can send a request, so start only the exact kinds that it has registered.",
				Otherwise: "For a kind that isn't registered, Spawn must start nothing, and return no PID and an error that matches " +
					"ErrUnknownKind.",
				Read: "kinds",
			}.If(n.count > 1))
		}
		if !strings.Contains(err.Error(), kind) {
			s.Fatal(story.Failure{Happened: "The error doesn't name the kind.", Got: err, Want: fmt.Sprintf("an error that mentions %q", kind), Lesson: "The caller is on another node and may need to spot a typo.", Read: "kinds"})
		}
	}
}

func TestSpawn_ReturnsRoutableAddress(t *testing.T) {
	s := story.Begin(t, "The returned PID is valid on every node.")
	n := newNode(s)
	if pid := n.must("1", "cart", "42"); pid.Address != address || pid.ID != "42" {
		s.Fatal(story.Failure{
			Misconception: "a-pid-with-the-callers-address",
			Happened:      "The node at " + address + " started an actor for another node.",
			Got:           pid, Want: address + "/42",
			Lesson:    "On the caller's node, \"local\" refers to that node. Return a PID with this node's network address.",
			Otherwise: "The PID must have this node's network address and the ID of the new actor.",
			Read:      "returning-a-routable-pid",
		}.If(pid.Address == "local"))
	}
	if n.last.Address != "local" {
		s.Fatal(story.Failure{
			Misconception: "writes-on-the-systems-own",
			Happened:      "Spawn modified the PID that SpawnNamed returned.", Got: n.last, Want: "local/42",
			Lesson: "The system still uses that PID to find the actor. Create a new one for the caller.", Read: "returning-a-routable-pid",
		})
	}
}

func TestSpawn_IsIdempotent(t *testing.T) {
	s := story.Begin(t, "Duplicates of a request start only one actor.")
	n := newNode(s)
	first := n.must("1", "cart", "")
	s.Note("caller", "receives no reply")
	for copies := 2; copies <= 4; copies++ {
		again := n.must("1", "cart", "")
		if n.count == 1 && again.Equal(first) {
			continue
		}
		f := story.Failure{
			Misconception: "spawns-twice-on-retry",
			Happened:      "The reply was lost, and the caller retried.",
			Got:           fmt.Sprintf("%d carts; the caller has %v", n.count, again), Want: fmt.Sprintf("1 cart, %v", first),
			Lesson: "A retry started a second actor. Check that Spawn stores the PID under the request's ID, and looks there " +
				"before it spawns.",
			Otherwise: "Every copy of a request must return the same PID as the first copy, and start no other actor.",
			Read:      "duplicate-requests",
		}
		if copies > 2 {
			f.Misconception, f.Happened = "one-repeat-is-enough", fmt.Sprintf("The request arrived %d times.", copies)
			f.Lesson = "The reply can be lost any number of times, so keep the PID after the first retry."
		}
		s.Fatal(f.If(n.count > 1))
	}
}

func TestSpawn_RetryAfterOtherRequests(t *testing.T) {
	s := story.Begin(t, "A retry returns the same PID, even if other requests arrived in between.")
	n := newNode(s)
	first := n.must("1", "cart", "")
	n.must("2", "clerk", "joe")
	if again := n.must("1", "cart", ""); !again.Equal(first) || n.count != 2 {
		s.Fatal(story.Failure{
			Misconception: "remembers-only-the-last",
			Happened:      "Ann's reply was lost, and Bob's request arrived before her retry.",
			Got:           fmt.Sprintf("%v; %d actors", again, n.count), Want: fmt.Sprintf("%v; 2 actors", first),
			Lesson:    "Many callers send requests to this node, so remember the PID for each request ID.",
			Otherwise: "Every copy of a request must return the same PID as the first copy, and start no other actor.",
			Read:      "duplicate-requests",
		}.If(n.count == 3))
	}
}

func TestSpawn_RetryIsNotNameConflict(t *testing.T) {
	s := story.Begin(t, "Retrying a request for a named actor returns the same PID.")
	n := newNode(s)
	first := n.must("1", "cart", "42")
	s.Note("caller", "receives no reply")
	if again, err := n.request("1", "cart", "42"); !again.Equal(first) {
		s.Fatal(story.Failure{
			Misconception: "a-repeat-is-a-conflict",
			Happened:      "The reply was lost, and the caller retried.",
			Got:           fmt.Sprintf("%v, %v", again, err), Want: first,
			Lesson:    "The name is taken by the first copy of this same request. Check for a duplicate before you spawn.",
			Otherwise: "Every copy of a request must return the same PID as the first copy, and start no other actor.",
			Read:      "duplicate-requests",
		}.If(errors.Is(err, actor.ErrNameTaken)))
	}
}

func TestSpawn_RejectsTakenName(t *testing.T) {
	s := story.Begin(t, "A different request for a name that is taken returns ErrNameTaken.")
	n := newNode(s)
	first := n.must("1", "cart", "42")
	if second, err := n.request("2", "cart", "42"); !s.Is(err, actor.ErrNameTaken) || second != nil {
		s.Fatal(story.Failure{
			Misconception: "takes-over-the-namesake",
			Happened:      "Ann spawned a cart named 42, and then Bob requested a cart with the same name.",
			Got:           fmt.Sprintf("%v, %v", second, err), Want: actor.ErrNameTaken,
			Lesson:    "If you return the existing actor, Bob finds Ann's items in his new cart.",
			Otherwise: "A new request for a name that is taken must return no PID and an error that matches actor.ErrNameTaken.",
			Read:      "names",
		}.If(err == nil && first.Equal(second)))
	}
	if again := n.must("1", "cart", "42"); !again.Equal(first) {
		s.Fatal(story.Failure{Happened: "Bob's request failed, and then Ann retried hers.", Got: again, Want: first, Lesson: "A failed request must not affect any other.", Read: "names"})
	}
}

func TestSpawn_DoesNotCacheErrors(t *testing.T) {
	s := story.Begin(t, "A failed request can be retried.")
	n := newNode(s)
	n.must("1", "cart", "42")
	if _, err := n.request("2", "cart", "42"); err == nil {
		s.Fatal(story.Failure{Happened: "Two different requests used the same name.", Got: "no error", Want: actor.ErrNameTaken, Lesson: "The name is taken, so return the error from SpawnNamed.", Read: "names"})
	}
	delete(n.running, "42")
	s.Note("node", "42 stops")
	if pid, err := n.request("2", "cart", "42"); err != nil || pid == nil {
		s.Fatal(story.Failure{
			Misconception: "an-error-is-for-ever",
			Happened:      "A request failed because its name was taken. It was retried after the name became available.",
			Got:           err, Want: "a PID",
			Lesson:    "A failed request has no effect, so there is nothing to deduplicate. Remember only successes.",
			Otherwise: "A request that failed had no effect, so its retry must spawn the actor and return its PID.",
			Read:      "duplicate-requests",
		}.If(errors.Is(err, actor.ErrNameTaken)))
	}
}

func TestSpawn_GeneratesMissingName(t *testing.T) {
	s := story.Begin(t, "Each request without a name gets its own actor.")
	n := newNode(s)
	first := n.must("1", "cart", "")
	second, err := n.request("2", "cart", "")
	if err != nil || second.Equal(first) || n.count != 2 {
		s.Fatal(story.Failure{
			Misconception: "one-name-for-the-unnamed",
			Happened:      "Ann and Bob each requested a cart without specifying a name.",
			Got:           fmt.Sprintf("%v, %v", second, err), Want: "another cart",
			Lesson:    "Pass the empty name to SpawnNamed, and the system generates a unique one.",
			Otherwise: "Each request without a name must start a new actor and return its PID.",
			Read:      "names",
		}.If(errors.Is(err, actor.ErrNameTaken)))
	}
	n.must("3", "cart", "4")
	if pid, err := n.request("4", "cart", ""); err != nil {
		s.Fatal(story.Failure{
			Misconception: "called-after-its-request",
			Happened:      "Ann has a cart named 4. Bob requested a cart without a name, and his request ID is also 4.",
			Got:           fmt.Sprintf("%v, %v", pid, err), Want: "another cart",
			Lesson:    "A name that you make up may collide with one that a caller chose. Let the system generate it.",
			Otherwise: "Each request without a name must start a new actor and return its PID.",
			Read:      "names",
		}.If(errors.Is(err, actor.ErrNameTaken)))
	}
}

// The returned PID may refer to an actor that has stopped.
func TestLimitation_ActorMayHaveStopped(t *testing.T) {
	story.Seeds(t, 10, "A very late retry returns the PID of an actor that has already stopped.", func(_ *testing.T, s *story.Story, rng *rand.Rand) {
		n := newNode(s)
		name := fmt.Sprint(1 + rng.IntN(99))
		n.must("1", "cart", name)
		delete(n.running, name)
		s.Note("node", "%s stops", name)
		_, _ = n.request("1", "cart", name)
	})
}
