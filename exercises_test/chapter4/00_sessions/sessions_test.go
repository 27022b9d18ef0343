package sessions_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	sessions "github.com/protocluster/workshop/chapters/chapter4/00_sessions"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// Start reading here. Ann visits the shop through n1 and then through n2. Then Bob visits.
func TestCall_CountsEachUsersVisits(t *testing.T) {
	run(t, "Ann's second visit counts as 2, and Bob's first as 1.", func(c *shop, _ *story.Story) {
		reply := c.call(1, "ann")
		c.want(reply, 1, story.Failure{Happened: "Ann visited for the first time.", Read: "the-session-grain"})

		reply = c.call(2, "ann")
		c.want(reply, 2, story.Failure{Happened: "Ann visited again, through the other member.", Read: "calling-a-grain"})

		reply = c.call(1, "bob")
		c.want(reply, 1, story.Failure{Happened: "Bob visited for the first time.", Read: "the-session-grain"})
	})
}

// shop is a cluster of two members, started by the learner's Join on a simulated network.
type shop struct {
	t     *testing.T
	s     *story.Story
	nodes []*cluster.Cluster
}

// run calls f with a new shop, in a bubble.
func run(t *testing.T, claim string, f func(c *shop, s *story.Story)) {
	t.Helper()
	story.Bubble(t, claim, func(t *testing.T, s *story.Story) {
		s.Untimed()
		s.WatchDefaultLogger()
		c, network, provider := &shop{t: t, s: s}, testkit.NewNetwork(), test.NewTestProvider(test.NewInMemAgent())
		for _, host := range []string{"n1", "n2"} {
			ctx, cancel := context.WithCancel(t.Context()) // the node must outlive it
			node, err := sessions.Join(ctx, provider, disthash.New(), remote.Configure(host, 8090, remote.WithNetwork(network.Host(host))))
			cancel()
			testkit.Advance(time.Millisecond)
			s.Need(s.DidAs(trace.Event{Lane: host}, "Join on "+host, err), story.Failure{Happened: "Join failed.", Lesson: "The error explains what to change.", Read: "joining-a-cluster"})
			if node != nil {
				t.Cleanup(func() { _ = node.Close() })
				if err := node.Ready(); errors.Is(err, cluster.ErrClosed) {
					s.Fatal(story.Failure{
						Happened: "Join returned a node that has already stopped.",
						Got:      err, Want: "a running node",
						Lesson: "The node must keep running until Join's caller closes it. Check whether Join stops it, in a deferred call or when ctx ends.",
						Read:   "joining-a-cluster",
					})
				}
			}
			if node == nil || !slices.ContainsFunc(node.View().Hosts("session"), func(m cluster.Member) bool { return m.Address == host+":8090" }) {
				s.Fatal(story.Failure{
					Misconception: "a-kind-registers-itself",
					Happened:      fmt.Sprintf(`Join returned, but %s is not a member that hosts "session".`, host),
					Lesson:        "A member hosts only the kinds in its configuration.",
					Otherwise:     "Join must return a node that has joined the cluster.",
					Read:          "joining-a-cluster",
				}.If(node != nil && len(node.View().Members) > 0))
			}
			s.Draw(trace.Event{Kind: trace.Start, Lane: host, Text: "is a member"})
			c.nodes = append(c.nodes, node)
		}
		testkit.Advance(time.Second)
		f(c, s)
	})
}

// call visits user's session through node n, which is 1 or 2.
func (c *shop) call(n int, user string) *sessions.Session {
	via := fmt.Sprint("n", n)
	c.s.NoteAs(story.Message("caller", via, ""), via, "calls session/%s", user)
	got, err := sessions.Call(c.t.Context(), c.nodes[n-1], user)
	if err != nil {
		c.checkTypes() // which are Join's to register
	}
	c.s.Need(err, story.Failure{
		Happened:  fmt.Sprintf("A call through n%d failed.", n),
		Otherwise: "A call through the node that Join returned must reach the user's session. The error above shows what failed.",
		Read:      "calling-a-grain",
	}.If(false))
	if got == nil || got.Host != "n1:8090" && got.Host != "n2:8090" {
		c.s.Fatal(story.Failure{
			Happened: "The reply does not name the session's host.",
			Got:      got, Want: "n1:8090 or n2:8090 as the Host",
			Lesson: "Each reply must name the member that hosts the session.",
			Read:   "the-session-grain",
		})
	}
	host := got.Host[:2]
	if host != via {
		c.s.Draw(story.Message(via, host, "forwards the call"))
		c.s.Draw(story.Message(host, via, "returns the reply"))
	}
	c.s.NoteAs(story.Message(via, "caller", ""), host, "session/%s replies: visit %d", user, got.Visits)
	return got
}

// checkTypes ends the test unless a *Visit and its reply can cross the network. It doesn't use the learner's Call.
func (c *shop) checkTypes() {
	for _, node := range c.nodes { // one of them is not the host
		_, err := cluster.Request[*sessions.Session](c.t.Context(), node, cluster.Identity{Kind: "session", Identity: "gil"}, &sessions.Visit{})
		f := story.Failure{Happened: "The nodes that Join returned can't exchange a visit and its reply.", Read: "joining-a-cluster"}
		switch text := fmt.Sprint(err); {
		case strings.Contains(text, "WithTypes got"): // the type is registered, and Got would cut off the error's advice
			f.Happened += " The error is: " + text + "."
			c.s.Fatal(f)
		case strings.Contains(text, "WithTypes"):
			f.Misconception = "any-type-can-travel"
			f.Lesson = "A message that crosses the network must have a registered type."
			if strings.Contains(text, "sessions.Visit{}") { // if only the reply's type is missing, the result of With is in use
				f.Lesson += " If Join already registers it, check that it uses the result of network.With, which returns a copy."
			}
			c.s.Need(err, f)
		}
	}
}

// forgetsAtOnce reports whether a session starts counting again after a millisecond.
func (c *shop) forgetsAtOnce() bool {
	_, _ = sessions.Call(c.t.Context(), c.nodes[0], "eve")
	testkit.Advance(time.Millisecond)
	got, _ := sessions.Call(c.t.Context(), c.nodes[0], "eve")
	return got != nil && got.Visits == 1
}

// neverCounts reports whether a session replies 1 to two visits in a row, even if they don't go through the learner's Call.
func (c *shop) neverCounts() bool {
	fay := cluster.Identity{Kind: "session", Identity: "fay"}
	_, _ = cluster.Request[*sessions.Session](c.t.Context(), c.nodes[0], fay, &sessions.Visit{})
	got, _ := cluster.Request[*sessions.Session](c.t.Context(), c.nodes[0], fay, &sessions.Visit{})
	return got != nil && got.Visits == 1
}

// want fails the test unless got is that visit. It reports f, unless the cause is a session that never counts.
func (c *shop) want(got *sessions.Session, visits int, f story.Failure) {
	if got.Visits == visits {
		return
	}
	if got.Visits == 1 && c.neverCounts() {
		f = story.Failure{
			Misconception: "a-copy-counts",
			Happened:      f.Happened,
			Lesson: "A session must keep its count from one message to the next. Check where the count is stored, and whether " +
				"Receive has a value receiver, which changes only a copy of the actor.",
			Read: "the-session-grain",
		}
	}
	f.Got, f.Want = fmt.Sprint("visit ", got.Visits), fmt.Sprint("visit ", visits)
	c.s.Fatal(f)
}

func TestJoin_StartsMemberOrFails(t *testing.T) {
	run(t, "Join starts a member of the cluster shop with the given arguments, or returns an error.", func(c *shop, s *story.Story) {
		c.checkTypes()

		network := remote.Configure("n3", 8090, remote.WithNetwork(testkit.NewNetwork().Host("n3")))
		s.Note("", "Join is called on n3 without a lookup, so it must fail")
		node, err := sessions.Join(c.t.Context(), test.NewTestProvider(test.NewInMemAgent()), nil, network)
		if node != nil {
			defer node.Close()
		}
		if !strings.Contains(fmt.Sprint(err), `join "shop"`) {
			s.Fatal(story.Failure{Happened: "Join was called without a lookup.", Got: err, Want: `the library's error for the cluster "shop"`,
				Lesson: "Use the cluster name and the arguments as given, and return the error from the node's Join.", Read: "joining-a-cluster"})
		}
	})
}

func TestCall_ReachesOneGrainFromBothNodes(t *testing.T) {
	run(t, "Both nodes reach the same session, and each user has their own.", func(c *shop, _ *story.Story) {
		for i, user := range []string{"ann", "bob", "cid", "dan"} {
			c.want(c.call(1, user), 1, story.Failure{
				Misconception: "one-actor-for-all",
				Happened:      "This was the first visit of " + user + ".",
				Lesson: "Each session must count its own visits, starting at 1. Check whether sessions share the count, as they " +
					"do if a producer returns the same actor each time, or if it is a variable outside the function that PropsFromFunc gets.",
				Otherwise: "A new session must count the first visit as 1.",
				Read:      "the-session-grain",
			}.If(i > 0))
			c.want(c.call(2, user), 2, story.Failure{Happened: user + " visited through n1, and then through n2.",
				Lesson: "Both calls must use the same identity, and its actor must keep the count.", Read: "calling-a-grain"})
		}
		for _, node := range c.nodes {
			if got, _ := cluster.Request[*sessions.Session](c.t.Context(), node, cluster.Identity{Kind: "session", Identity: "ann"}, &sessions.Visit{}); got == nil || got.Visits < 3 {
				c.s.Fatal(story.Failure{
					Happened: "Call did not use the identity session/ann for ann.",
					Got:      got, Want: "at least 3 visits",
					Lesson: "Call must use the kind session, and the user's name as the identity.",
					Read:   "calling-a-grain",
				})
			}
		}
	})
}

func TestCall_UsesContext(t *testing.T) {
	run(t, "Call gives up when its context is done.", func(c *shop, s *story.Story) {
		ctx, cancel := context.WithCancel(c.t.Context())
		cancel()
		if _, err := sessions.Call(ctx, c.nodes[0], "ann"); err == nil {
			s.Fatal(story.Failure{
				Happened: "Call succeeded with a canceled context.",
				Lesson:   "Call must give up when ctx is done. Check which context the request gets.",
				Read:     "calling-a-grain",
			})
		}
	})
}

func TestSession_StopsOnlyWhenIdle(t *testing.T) {
	run(t, "A session stays active while it is in use, and stops when it is idle.", func(c *shop, s *story.Story) {
		for visits := 1; visits <= 3; visits++ {
			got := c.call(1, "ann")
			c.want(got, visits, story.Failure{
				Misconception: "a-duration-is-in-seconds",
				Happened:      "ann visited every 19s.",
				Lesson: "A session loses its count even between visits that are 1ms apart. Check when it stops. A timeout is a " +
					"time.Duration, in which 20 means 20ns.",
				Otherwise: "A session must count every visit, and stay active until it has had none for Idle.",
				Read:      "evicting-idle-sessions",
			}.If(got.Visits < visits && c.forgetsAtOnce()))
			testkit.Advance(sessions.Idle - time.Second)
		}
		testkit.Advance(2 * time.Second)
		s.Note("", "21s have passed without a visit")
		got := c.call(2, "ann")
		if c.nodes[0].Stats().Activations+c.nodes[1].Stats().Activations < 2 {
			s.Fatal(story.Failure{
				Misconception: "the-timeout-stops-it",
				Happened:      "The session of ann was still active after 21s without a visit.",
				Lesson: "An idle session must stop. Check that the actor sets a receive timeout on *actor.Started, and stops " +
					"itself on *actor.ReceiveTimeout. Both are pointers.",
				Read: "evicting-idle-sessions",
			})
		}
		c.want(got, 1, story.Failure{
			Happened: "ann returned after her session had stopped.",
			Lesson:   "A new activation must count from 1. Check whether the count outlives the actor.",
			Read:     "the-session-grain",
		})
	})
}

func TestConsul_GuaranteesSingleActivation(t *testing.T) {
	run(t, "Consul returns the Consul provider and the partition lookup.", func(_ *shop, s *story.Story) {
		provider, lookup := sessions.Consul()
		if got, want := fmt.Sprintf("%T, %T", provider, lookup), "*consul.Provider, *partition.Lookup"; got != want {
			s.Fatal(story.Failure{
				Misconception: "consul-alone-is-enough",
				Happened:      "Consul returned the wrong provider or lookup.",
				Got:           got, Want: want,
				Lesson:    "The provider only stores the view. It is the lookup that waits for a failed member's lease.",
				Otherwise: "Consul must return both the Consul provider and the lookup that guarantees a single activation.",
				Read:      "switching-to-consul",
			}.If(got == "*consul.Provider, *disthash.Lookup"))
		}
	})
}

// Limitation: a grain's state ends with its activation.
func TestLimitation_CountIsLostWithItsHost(t *testing.T) {
	run(t, "When its host stops, a session starts again on the other member, without its count.", func(c *shop, s *story.Story) {
		c.call(1, "ann")
		host := slices.Index([]string{"n1:8090", "n2:8090"}, c.call(2, "ann").Host)
		name := fmt.Sprint("n", host+1)
		s.NoteAs(trace.Event{Kind: trace.Stop, Lane: name}, name, "shuts down")
		_ = c.nodes[host].Leave(c.t.Context())
		c.call(2-host, "ann")
	})
}
