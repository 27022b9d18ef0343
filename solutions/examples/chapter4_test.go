package examples

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/automanaged"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	sessions "github.com/protocluster/workshop/solutions/chapter4/00_sessions"
	kinds "github.com/protocluster/workshop/solutions/chapter4/01_kinds"
	placement "github.com/protocluster/workshop/solutions/chapter4/03_placement"
	lookup "github.com/protocluster/workshop/solutions/chapter4/04_lookup"
	failover "github.com/protocluster/workshop/solutions/chapter4/06_failover"
	eviction "github.com/protocluster/workshop/solutions/chapter4/07_eviction"
	lease "github.com/protocluster/workshop/solutions/chapter4/15_lease"
	wallet "github.com/protocluster/workshop/solutions/chapter4/16_wallet"
	balance "github.com/protocluster/workshop/solutions/chapter4/17_balance"
	wiring "github.com/protocluster/workshop/solutions/chapter4/20_wiring"
)

// up returns members that are up and host users and wallets.
func up(ids ...string) []cluster.Member {
	var members []cluster.Member
	for _, id := range ids {
		members = append(members, cluster.Member{ID: id, Address: id + ":8080", Status: cluster.Up, Kinds: []string{"user", "wallet"}})
	}
	return members
}

func user(name string) cluster.Identity { return cluster.Identity{Kind: "user", Identity: name} }

func Example_firstCluster() {
	provider := automanaged.NewWithLease(func() string { return "127.0.0.1:0" })
	network := remote.Configure("127.0.0.1", 0)

	n1, _ := sessions.Join(ctx, provider, disthash.New(), network)
	defer n1.Close()
	for _, user := range []string{"ann", "ann", "bob"} {
		session, _ := sessions.Call(ctx, n1, user)
		fmt.Println(user, session.Visits)
	}
	// Output:
	// ann 1
	// ann 2
	// bob 1
}

func Example_kinds() {
	props := actor.PropsFromFunc(func(actor.Context) {})

	r := kinds.New()
	for _, name := range []string{"user", "order", "user", "shop/user"} {
		if r.Register(cluster.NewKind(name, props)) != nil {
			fmt.Println("rejected", name)
		}
	}
	fmt.Println(r.Kinds())
	// Output:
	// rejected user
	// rejected shop/user
	// [order user]
}

func Example_hosts() {
	members := []cluster.Member{
		{ID: "n1", Status: cluster.Up, Kinds: []string{"order"}},
		{ID: "n2", Status: cluster.Up, Kinds: []string{"order", "user"}},
		{ID: "n3", Status: cluster.Leaving, Kinds: []string{"user"}},
	}
	for _, m := range kinds.Hosts(members, "user") {
		fmt.Println(m.ID)
	}
	// Output: n2
}

func Example_placement() {
	three, two := up("n1", "n2", "n3"), up("n1", "n3") // lists of members
	for _, name := range []string{"ann", "bob", "cid"} {
		id := cluster.Identity{Kind: "user", Identity: name}
		before, _ := placement.Owner(id, three)
		after, _ := placement.Owner(id, two)
		fmt.Println(id, before.ID, "then", after.ID)
	}
	// Output:
	// user/ann n3 then n3
	// user/bob n2 then n1
	// user/cid n3 then n3
}

// A loneNode is the only member of its cluster. It numbers the actors that it starts.
type loneNode struct{ starts atomic.Int32 }

func (n *loneNode) Self() cluster.Member { return up("n1")[0] }

func (n *loneNode) Owner(cluster.Identity) (cluster.Member, error) { return n.Self(), nil }

func (n *loneNode) Start(context.Context, cluster.Identity) (*actor.PID, error) {
	return actor.NewPID("n1", fmt.Sprint("actor-", n.starts.Add(1))), nil
}

func (n *loneNode) Ask(context.Context, cluster.Member, cluster.Identity) (*actor.PID, error) {
	return nil, errors.ErrUnsupported
}

func Example_lookup() {
	node, id := &loneNode{}, user("123")

	l := lookup.New(node)
	old, _ := l.Locate(ctx, id) // starts actor-1
	fmt.Println(l.Locate(ctx, id))
	l.Ended(id, old)
	fmt.Println(l.Locate(ctx, id))
	l.Ended(id, old) // a late duplicate
	fmt.Println(l.Locate(ctx, id))
	// Output:
	// n1/actor-1 <nil>
	// n1/actor-2 <nil>
	// n1/actor-2 <nil>
}

func Example_lease() {
	const ms = time.Millisecond
	l := lease.New()
	l.Sent(1, 1000*ms)
	l.Answered(1, 1200*ms)
	fmt.Println("at 3.4s:", l.Serves(3400*ms))
	fmt.Println("at 6.1s:", l.Serves(6100*ms))
	// Output:
	// at 3.4s: true
	// at 6.1s: false
}

// A memoryStore is a [wallet.Store] that never fails.
type memoryStore struct{ saved []byte }

func (s *memoryStore) Load(context.Context) (state wallet.State, err error) {
	if s.saved != nil {
		err = json.Unmarshal(s.saved, &state)
	}
	return state, err
}

func (s *memoryStore) Save(ctx context.Context, next wallet.State) error {
	if !wallet.Accept(must(s.Load(ctx)), next) {
		return wallet.ErrRejected
	}
	s.saved = must(json.Marshal(next))
	return nil
}

func Example_wallet() {
	store := &memoryStore{}

	n1, _ := wallet.Activate(ctx, store)
	fmt.Println(n1.Deposit(ctx, wallet.Deposit{ID: "a", Amount: 10}))

	n2, _ := wallet.Activate(ctx, store) // n1 has crashed
	fmt.Println(n2.Deposit(ctx, wallet.Deposit{ID: "a", Amount: 10}))
	fmt.Println(n2.Deposit(ctx, wallet.Deposit{ID: "b", Amount: 5}))
	// Output:
	// 10 <nil>
	// 10 <nil>
	// 15 <nil>
}

// A walletPart adapts a wallet to [balance.Wallet].
type walletPart struct{ *wallet.Wallet }

func (w walletPart) Deposit(ctx context.Context, id string, amount int64) (int64, error) {
	return w.Wallet.Deposit(ctx, wallet.Deposit{ID: id, Amount: amount})
}

func Example_balance() {
	var now time.Duration
	view, parts := up("n1"), balance.Parts{
		Owner: placement.Owner,
		Lease: lease.New(),
		Activate: func(ctx context.Context) (balance.Wallet, error) {
			w, err := wallet.Activate(ctx, &memoryStore{})
			return walletPart{w}, err
		},
		Now: func() time.Duration { return now },
	}

	m := balance.New("n1", view, parts)
	fmt.Println(m.Deposit(ctx, "a", 10))
	now += 4 * time.Second // a pause, without heartbeats
	fmt.Println(m.Balance(ctx))
	m.Sent(1)
	m.Answered(1)
	fmt.Println(m.Balance(ctx))
	// Output:
	// 10 <nil>
	// 0 balance: this member may not serve the wallet
	// 10 <nil>
}

func at(seconds float64) time.Time { return time.UnixMilli(int64(seconds * 1000)) }

func Example_mayActivate() {
	l := failover.Lease{Epoch: 7, Until: at(12)} // at(12) is the time 12s
	fmt.Println("in time:", failover.MayActivate(at(11.9), l, 7))
	fmt.Println("just expired:", failover.MayActivate(at(12), l, 7))
	fmt.Println("newer view:", failover.MayActivate(at(11.9), l, 8))
	// Output:
	// in time: true
	// just expired: false
	// newer view: false
}

func Example_gate() {
	owner := func(id cluster.Identity, members []cluster.Member) (cluster.Member, error) {
		if id == user("1") {
			return members[0], nil
		}
		return members[len(members)-1], nil
	}
	gate := failover.New(owner, 2*time.Second)
	view := func(epoch uint64, ids ...string) *cluster.View {
		return &cluster.View{Epoch: epoch, Members: up(ids...)}
	}
	admit := func(seconds float64, id string) {
		err := gate.Admit(at(seconds), failover.Lease{Epoch: 2, Until: at(seconds + 1)}, must(cluster.ParseIdentity(id)))
		if rejected, ok := errors.AsType[*actor.RejectedError](err); ok {
			fmt.Printf("%vs %s: retry after %v\n", seconds, id, rejected.RetryAfter)
			return
		}
		check(err)
		fmt.Printf("%vs %s: admitted\n", seconds, id)
	}

	gate.Change(at(0), view(1, "n1", "n3")) // n1 owns user/1
	gate.Change(at(10), view(2, "n3"))      // n1 has failed
	admit(10.5, "user/1")
	admit(10.5, "user/2")
	admit(12, "user/1")
	// Output:
	// 10.5s user/1: retry after 1.5s
	// 10.5s user/2: admitted
	// 12s user/1: admitted
}

func Example_eviction() {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	id, policy := user("123"), eviction.Policy{Idle: time.Millisecond, Sweep: time.Millisecond}

	stopping := make(chan cluster.Identity, 1)
	p := eviction.New(policy, func(id cluster.Identity) { stopping <- id })
	_ = p.Started(id)
	fmt.Println("held:", p.Deliver(id, "early"))
	p.Handled(id, "early")

	go p.Run(ctx)
	fmt.Println("stop", <-stopping) // once the actor has been idle
	fmt.Println("held:", p.Deliver(id, "late"))
	fmt.Println("for the next activation:", p.Ended(id))
	// Output:
	// held: false
	// stop user/123
	// held: true
	// for the next activation: [late]
}

// A flakyNode is a [wiring.Node] whose next calls of Send fail with the given errors.
type flakyNode struct {
	wiring.Node

	sendErrors []error
}

func (*flakyNode) View() *cluster.View { return &cluster.View{Epoch: 1, Members: up("n1")} }

func (*flakyNode) Hosts(view *cluster.View, id cluster.Identity) []cluster.Member {
	return kinds.Hosts(view.Members, id.Kind)
}

func (*flakyNode) Locate(_ context.Context, id cluster.Identity) (*actor.PID, error) {
	return actor.NewPID("n1", id.String()), nil
}

func (n *flakyNode) Send(context.Context, *actor.PID, string) (wiring.Reply, error) {
	if len(n.sendErrors) == 0 {
		return wiring.Reply{Message: "paid"}, nil
	}
	err := n.sendErrors[0]
	n.sendErrors = n.sendErrors[1:]
	return wiring.Reply{}, err
}

func Example_wiring() {
	node, id := &flakyNode{}, user("123")
	m := wiring.New(node)

	node.sendErrors = []error{actor.ErrNotDelivered}
	fmt.Println(m.Call(ctx, id, "pay"))
	node.sendErrors = []error{io.EOF} // the connection breaks
	_, err := m.Call(ctx, id, "pay")
	fmt.Println(errors.Is(err, actor.ErrUnknownOutcome))
	// Output:
	// paid <nil>
	// true
}
