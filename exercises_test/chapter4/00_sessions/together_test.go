package sessions_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	sessions "github.com/protocluster/workshop/chapters/chapter4/00_sessions"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// The other tests check the rules one by one. This one checks them together, and runs once the others pass.

// model is the README's contract as code, for a cluster of two members.
type model struct {
	*story.Play
	network *testkit.Network
	nodes   []*cluster.Cluster
	visits  map[string]int       // of each user's activation
	last    map[string]time.Time // of each user's last visit
}

func newModel(p *story.Play) *model {
	m := &model{Play: p, network: testkit.NewNetwork(), visits: map[string]int{}, last: map[string]time.Time{}}
	p.WatchDefaultLogger()
	provider := test.NewTestProvider(test.NewInMemAgent())
	for i, host := range []string{"n1", "n2"} {
		port := []int{8090, 0}[i]                // 0 chooses a free one
		ctx, cancel := context.WithCancel(p.Ctx) // the node must outlive it
		node, err := sessions.Join(ctx, provider, disthash.New(), remote.Configure(host, port, remote.WithNetwork(m.network.Host(host))))
		cancel()
		p.Implemented(err)
		if err != nil {
			p.Fail("joining-a-cluster", err, "no error", "Join failed on %s.", host)
		}
		p.Cleanup(func() { _ = node.Close() })
		m.nodes = append(m.nodes, node)
	}
	story.Advance(time.Second)
	return m
}

// count adds n visits to the model, and returns the count of the first.
func (m *model) count(user string, n int) int {
	if time.Since(m.last[user]) > sessions.Idle {
		m.visits[user] = 0
	}
	m.visits[user] += n
	m.last[user] = time.Now()
	return m.visits[user] - n + 1
}

// host returns the address of the member that hosts user's session.
func (m *model) host(user string) string {
	pid, err := m.nodes[0].Locate(m.Ctx, cluster.Identity{Kind: "session", Identity: user})
	if err != nil {
		m.Fail("joining-a-cluster", err, nil, "The cluster can't find session/%s.", user)
	}
	return pid.Address
}

// visit makes n concurrent calls for user, the first of them through the node with the index via.
func (m *model) visit(via int, user string, n int) {
	if n == 1 {
		m.Note("Call(n%d, %v)", via+1, story.Quoted(user))
	} else {
		m.Note("%d calls for %v at once, through both nodes", n, story.Quoted(user))
	}
	replies, errs := make([]*sessions.Session, n), make([]error, n)
	var calls sync.WaitGroup
	for i := range n {
		calls.Add(1)
		m.Go(func() {
			defer calls.Done()
			replies[i], errs[i] = sessions.Call(m.Ctx, m.nodes[(via+i)%2], user)
		})
	}
	calls.Wait()
	if err := errors.Join(errs...); err != nil || slices.Contains(replies, nil) {
		m.Fail("calling-a-grain", fmt.Sprint(err), "a reply", "A call got no reply.")
	}

	slices.SortFunc(replies, func(a, b *sessions.Session) int { return a.Visits - b.Visits })
	first, host := m.count(user, n), m.host(user)
	for i, reply := range replies {
		if want := (sessions.Session{Visits: first + i, Host: host}); *reply != want {
			m.Fail("the-session-grain", fmt.Sprintf("%+v", *reply), fmt.Sprintf("%+v", want),
				"A reply must have its own visit's count and the host of session/%s.", user)
		}
		m.Unchanged(reply, "the-session-grain", "A reply that Call had returned earlier")
	}
}

// giveUp makes a call whose context ends after timeout, while the network delays it by a second. Only a call with
// time left reaches the session.
func (m *model) giveUp(user string, timeout time.Duration) {
	m.visit(0, user, 1)
	via := slices.IndexFunc(m.nodes, func(n *cluster.Cluster) bool { return n.System().Address() != m.host(user) })
	m.visit(via, user, 1) // so that this node knows the way
	m.Note("Call(n%d, %v), with a timeout of %v; replies are delayed by 1s", via+1, story.Quoted(user), timeout)
	m.network.Cut(testkit.Route{From: fmt.Sprint("n", 2-via), To: fmt.Sprint("n", via+1)})
	healed := time.AfterFunc(time.Second, m.network.HealAll)
	defer healed.Stop()
	defer m.network.HealAll()

	if timeout > 0 {
		m.count(user, 1)
	}
	ctx, cancel := context.WithTimeout(m.Ctx, timeout)
	defer cancel()
	began := time.Now()
	reply, err := sessions.Call(ctx, m.nodes[via], user)
	switch took := time.Since(began); {
	case took > timeout:
		m.Fail("calling-a-grain", took, timeout, "Call kept waiting after ctx was done.")
	case err == nil:
		m.Fail("calling-a-grain", reply, "an error", "Call returned no error, although no reply had arrived.")
	}
}

// wait lets d pass, and then longer if a session is about to stop, since either count would then be right.
func (m *model) wait(d time.Duration) {
	isAboutToStop := func() bool {
		for _, last := range m.last {
			if (time.Since(last) + d - sessions.Idle).Abs() < time.Second {
				return true
			}
		}
		return false
	}
	for isAboutToStop() {
		d += time.Second
	}
	m.Note("%v pass", d)
	story.Advance(d)
}

func TestCall_FollowsAllRules(t *testing.T) {
	story.NodeModel(t, "In any sequence of visits and pauses, your code does what the README says.", func(p *story.Play) []story.Move {
		m := newModel(p)
		users := story.Pick(p, []string{"ann", "bob", "Ann"}, []string{"ann", "ann/2", " ann"}, []string{"ann", "zoë", "session/ann"})
		user := func() string { return story.Pick(p, users...) }
		return []story.Move{
			{Weight: 8, Do: func() { m.visit(story.Pick(p, 0, 1), user(), story.Pick(p, 1, 1, 1, 4)) }},
			{Weight: 2, Do: func() { m.wait(story.Pick(p, 12*time.Second, 19*time.Second, 21*time.Second)) }},
			{Weight: 1, Do: func() { m.giveUp(user(), story.Pick(p, 0, 10*time.Millisecond)) }},
		}
	})
}
