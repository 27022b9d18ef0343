//go:build integration

package integration_test

import (
	"maps"
	"math"
	"time"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/faultnet"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// A nemesis injects one type of fault into a cluster.
type nemesis struct {
	name string
	// inject causes the fault, waits, and heals it.
	inject func(b *faultRound)
	// preserves is true if every activation must survive the fault.
	preserves bool
	// long is true if the fault takes minutes. Short runs skip it.
	long bool
}

// unsuspected is the longest pause that cannot cause a member to be suspected, even if
// its heartbeat was already late.
const unsuspected = 500 * time.Millisecond

// nemeses returns the faults that TestChaos injects.
func nemeses() []nemesis {
	return []nemesis{
		{name: "kill a member", inject: func(b *faultRound) { b.killed(1) }},
		{name: "kill two members", inject: func(b *faultRound) { b.killed(2) }},
		{name: "pause a member briefly", inject: func(b *faultRound) { b.paused(1, 100*time.Millisecond, unsuspected) }, preserves: true},
		{name: "pause a member for about a lease", inject: func(b *faultRound) { b.paused(1, unsuspected, 3*time.Second) }},
		{name: "pause a member for many leases", inject: func(b *faultRound) { b.paused(1, 5*time.Second, b.long) }},
		{name: "pause most members", inject: func(b *faultRound) { b.paused(3, 500*time.Millisecond, 4*time.Second) }},
		{name: "cut a member from the store", inject: func(b *faultRound) { b.cutFromStore(1) }, preserves: true},
		{name: "cut most members from the store", inject: func(b *faultRound) { b.cutFromStore(3) }, preserves: true},
		{name: "partition two members from three", inject: (*faultRound).split},
		{name: "partition two members and a client from the rest", inject: (*faultRound).splitWithClients},
		{name: "start a member while another and a client are cut off", inject: (*faultRound).startBeyondCut},
		{name: "cut one direction between two members", inject: func(b *faultRound) { b.oneWay(1) }},
		{name: "cut all traffic from other members to one member", inject: func(b *faultRound) { b.oneWay(len(b.members)) }},
		{name: "isolate a member", inject: (*faultRound).isolate},
		{name: "kill three members", inject: func(b *faultRound) { b.killMost(3) }, long: true},
		{name: "kill all members", inject: func(b *faultRound) { b.killMost(len(b.members)) }, long: true},
		{name: "rolling restart", inject: (*faultRound).rollingRestart},
		{name: "kill the store's leader", inject: (*faultRound).killLeader, preserves: true},
		{name: "kill all store servers", inject: func(b *faultRound) { b.withoutStore(30 * time.Second) }, preserves: true},
		{name: "kill a member while there is no store", inject: (*faultRound).killWithoutStore},
		{name: "restore the store from a backup", inject: (*faultRound).restoreBackup},
		{name: "overload the CPU threefold", inject: (*faultRound).burn},
	}
}

// about returns a random duration between least and most, distributed log-uniformly.
func (b *faultRound) about(least, most time.Duration) time.Duration {
	scale := math.Log(float64(most) / float64(least))
	return time.Duration(float64(least) * math.Exp(scale*b.rng.Float64())).Round(time.Millisecond)
}

// hold keeps the fault in place for d.
func (b *faultRound) hold(d time.Duration) {
	b.Logf("for %v", d)
	background.Sleep(b.Context(), d)
}

// some returns n distinct random slots.
func (b *faultRound) some(n int) []int { return b.rng.Perm(len(b.members))[:n] }

func (b *faultRound) killed(n int) {
	slots := b.some(n)
	b.Logf("kill members %v", numbers(slots))
	for _, slot := range slots {
		b.kill(slot)
	}
	b.hold(b.about(500*time.Millisecond, 4*time.Second))
	b.start(slots...)
}

func (b *faultRound) paused(n int, least, most time.Duration) {
	slots := b.some(n)
	b.Logf("pause members %v", numbers(slots))
	for _, slot := range slots {
		b.stop(slot)
	}
	b.hold(b.about(least, most))
	for _, slot := range slots {
		b.resume(slot)
	}
}

func (b *faultRound) cutFromStore(n int) {
	slots := b.some(n)
	b.Logf("cut members %v from the store", numbers(slots))
	by := make(map[*nodeProcess]cuts)
	for _, slot := range slots {
		by[b.members[slot]] = b.fromStore(slot)
	}
	b.cut(by)
	b.hold(b.about(2*time.Second, 8*time.Second))
	b.cut(nil)
}

// between adds cuts between every member in one and every member in other. The direction
// d is relative to the members in one.
func (b *faultRound) between(by map[*nodeProcess]cuts, one, other []int, d faultnet.Direction) {
	reverse := map[faultnet.Direction]faultnet.Direction{faultnet.Out: faultnet.In, faultnet.In: faultnet.Out, faultnet.Both: faultnet.Both}
	add := func(from, to int, d faultnet.Direction) {
		p := b.members[from]
		if by[p] == nil {
			by[p] = make(cuts)
		}
		by[p][b.address(to)] |= d
	}
	for _, i := range one {
		for _, k := range other {
			if i != k {
				add(i, k, d)
				add(k, i, reverse[d])
			}
		}
	}
}

func (b *faultRound) split() {
	slots := b.some(len(b.members))
	b.Logf("cut members %v from %v", numbers(slots[:2]), numbers(slots[2:]))
	by := make(map[*nodeProcess]cuts)
	b.between(by, slots[:2], slots[2:], faultnet.Both)
	b.cut(by)
	b.hold(b.about(2*time.Second, 8*time.Second))
	b.cut(nil)
}

// splitWithClients isolates two members together with a client. The client receives no
// newer view, so it keeps sending them requests for as long as it trusts its old one.
func (b *faultRound) splitWithClients() {
	slots := b.some(len(b.members))
	b.leaveAlone(slots[:2], slots[2:])
	b.hold(b.about(2*time.Second, 8*time.Second))
	b.cut(nil)
}

// leaveAlone partitions the members in few and client 2 from the members in most, from
// client 1, and from the store.
func (b *faultRound) leaveAlone(few, most []int) {
	b.Helper()
	b.Logf("cut members %v and client 2 from members %v and client 1, and from the store", numbers(few), numbers(most))
	by := map[*nodeProcess]cuts{b.clients[0]: {}, b.clients[1]: b.fromStore(1)}
	b.between(by, few, most, faultnet.Both)
	for _, slot := range few {
		maps.Copy(by[b.members[slot]], b.fromStore(slot))
		by[b.clients[0]][b.address(slot)] = faultnet.Both
	}
	for _, slot := range most {
		by[b.clients[1]][b.address(slot)] = faultnet.Both
	}
	b.cut(by)
}

// startBeyondCut cuts off a member while another is joining. The new member takes over
// identities from the isolated one, which may not have seen the new view and still holds
// a lease.
func (b *faultRound) startBeyondCut() {
	slots := b.some(len(b.members))
	joiner, alone, others := slots[0], slots[1:2], slots[2:]
	b.kill(joiner)
	b.converge()
	b.launchMember(joiner)
	b.hold(b.about(50*time.Millisecond, 300*time.Millisecond))
	b.leaveAlone(alone, append([]int{joiner}, others...))
	b.await(b.members[joiner])
	b.hold(b.about(500*time.Millisecond, 2*time.Second))
	b.cut(nil)
}

func (b *faultRound) oneWay(n int) {
	slots := b.some(len(b.members))
	b.Logf("member %v receives nothing from members %v", numbers(slots[:1]), numbers(slots[1:min(n+1, len(slots))]))
	by := make(map[*nodeProcess]cuts)
	b.between(by, slots[:1], slots[1:min(n+1, len(slots))], faultnet.In)
	b.cut(by)
	b.hold(b.about(2*time.Second, 8*time.Second))
	b.cut(nil)
}

// isolate cuts a member off from the other members, the clients and the store.
func (b *faultRound) isolate() {
	slots := b.some(len(b.members))
	b.Logf("isolate member %v", numbers(slots[:1]))
	by := make(map[*nodeProcess]cuts)
	b.between(by, slots[:1], slots[1:], faultnet.Both)
	maps.Copy(by[b.members[slots[0]]], b.fromStore(slots[0]))
	for _, client := range b.clients {
		by[client] = cuts{b.address(slots[0]): faultnet.Both}
	}
	b.cut(by)
	b.hold(b.about(2*time.Second, 8*time.Second))
	b.cut(nil)
}

func (b *faultRound) rollingRestart() {
	for _, slot := range b.some(len(b.members)) {
		b.terminate(slot)
		b.start(slot)
	}
}

func (b *faultRound) killLeader() {
	b.store.killLeader(b)
	b.hold(b.about(time.Second, 5*time.Second))
	b.store.Restart()
}

// withoutStore makes the store unavailable for about d, including the time it takes to
// restart.
func (b *faultRound) withoutStore(d time.Duration) {
	begin := time.Now()
	b.store.Kill()
	b.hold((d - b.starts).Round(time.Millisecond))
	b.store.Restart()
	b.Logf("the store was down for %v", time.Since(begin).Round(time.Second/10))
}

func (b *faultRound) killWithoutStore() {
	slots := b.some(1)
	b.store.Kill()
	b.hold(time.Second)
	b.Logf("kill members %v", numbers(slots))
	b.kill(slots[0])
	b.hold(b.about(3*time.Second, 6*time.Second))
	b.store.Restart()
	b.start(slots...)
}

// restoreBackup restores the store from a backup that predates the latest views.
func (b *faultRound) restoreBackup() {
	restore := b.store.backup(b)
	slots := b.some(1)
	b.Logf("kill member %v, then restore an earlier backup", numbers(slots))
	b.kill(slots[0])
	b.start(slots[0])
	before := b.converge()
	restore()
	// A store need not announce a rollback, so it can go unnoticed until the next periodic read.
	for began := time.Now(); b.converge() == before; background.Sleep(b.Context(), 100*time.Millisecond) {
		if time.Since(began) > waitTimeout {
			b.Fatalf("the members have not written view %d back under a new epoch", before)
		}
	}
	b.hold(b.about(500*time.Millisecond, 3*time.Second))
}

// burn overloads the CPU threefold. No lease may expire, unless unrelated processes are
// also using the machine.
func (b *faultRound) burn() {
	b.startCPULoad(3)
	lapsed, used := b.lapses(), b.usage()
	b.hold(10 * time.Second)
	others := b.usage().others(used)
	b.stopCPULoad()
	lapses := b.lapses() - lapsed
	b.Logf("%d leases expired; other processes used %.0f%% of the CPU", lapses, 100*others)
	if lapses > 0 && others < maxOtherCPU {
		soak.Latef(b, "leases expired under CPU load")
	}
}

// override is the time after which a view that has lost most of its members is
// overridden, plus a margin.
const override = 105 * time.Second

// killMost kills n members, so many that the survivors have no quorum to remove them, and
// restarts them immediately.
func (b *faultRound) killMost(n int) {
	slots := b.some(n)
	b.Logf("kill members %v", numbers(slots))
	for _, slot := range slots {
		b.kill(slot)
	}
	for _, slot := range slots {
		b.launchMember(slot)
	}
	for _, slot := range slots {
		b.awaitWithin(b.members[slot], override)
	}
	b.convergeWithin(override)
}

// numbers converts slots to one-based member numbers.
func numbers(slots []int) []int {
	n := make([]int, len(slots))
	for i, slot := range slots {
		n[i] = slot + 1
	}
	return n
}
