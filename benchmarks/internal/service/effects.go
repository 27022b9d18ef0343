package service

import (
	"fmt"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

const (
	callers  = 64
	accounts = 16 // per caller
)

// Names of contenders.
const (
	spread     = "64 identities"
	noKey      = "no key"
	noBatches  = "no batches"
	oneMember  = "one member"
	plainSQL   = "database/sql"
	plainPgx   = "pgx"
	batchedPgx = "batched pgx"
	riverQueue = "River"
	dbosFlows  = "DBOS"
)

// Effects returns the workloads for batched commits, idempotency keys and the outbox.
// Their callers use a bank directly, without HTTP.
func Effects(quick bool) []bench.Workload {
	var all []bench.Workload
	for _, s := range stores() {
		near := newEffects(s, quick)
		all = append(all, near.batch(), near.key())
		if s.name == "postgres" {
			far := newEffects(distantStore(), quick)
			all = append(all, far.key(), near.keyOnThree(), near.transfer(), far.transfer())
			all = append(all, near.durableWorkloads()...)
			all = append(all, near.transferHot(), near.transferLatency(), far.transferLatency())
			all = append(all, near.limitWorkloads()...)
		}
	}
	return all
}

// effects creates the workloads for one store.
type effects struct {
	store store
	// Slow contenders make fewer payments per caller, so that the runs take similar times.
	fewest, few, some, many int
}

func newEffects(s store, quick bool) effects {
	return effects{s, bench.Pick(quick, 2, accounts), bench.Pick(quick, 2, 25), bench.Pick(quick, 5, 100), bench.Pick(quick, 5, 300)}
}

func batchedGrains(members int) bankOpener {
	return grainBank{members: members, options: []cluster.KindOption{state.BatchCommits()}}.open
}

func keyedGrains(members int, callerKeys bool) bankOpener {
	return grainBank{members: members, options: []cluster.KindOption{state.Deduplicate(keyRetention)}, keys: callerKeys}.open
}

func plainGrains(members int) bankOpener { return grainBank{members: members}.open }

// An entry is a contender, and the number of payments that each of its callers makes.
type entry struct {
	name      string
	perCaller int
	open      bankOpener
}

// contenders returns a contender for each entry, which makes the payments p.
func (e effects) contenders(p payments, entries []entry) []bench.Contender {
	var all []bench.Contender
	for _, c := range entries {
		p.perCaller = c.perCaller
		all = append(all, p.contender(c.name, e.store, c.open))
	}
	return all
}

// throughput returns a workload in which concurrent callers make payments between accounts.
func (e effects) throughput(name, title string, accounts accountPicker, entries ...entry) bench.Workload {
	return bench.Workload{
		Name: "effects/" + name + "/" + e.store.name, Title: fmt.Sprintf("%s, %s, %d callers", title, e.store.title, callers),
		Metrics:    []bench.Metric{{Unit: "/s"}},
		Contenders: e.contenders(payments{callers: callers, accounts: accounts}, entries),
	}
}

func (e effects) batch() bench.Workload {
	w := e.throughput("batch", "One identity with batched commits", depositToOne)
	w.Contenders = []bench.Contender{
		payments{callers, e.many, depositToOne}.contender(bench.Protocluster, e.store, batchedGrains(1)),
		payments{callers, e.many, depositToOwn}.contender(spread, e.store, plainGrains(1)),
		payments{callers, e.few, depositToOne}.contender(plainSQL, e.store, openSQLBank),
	}
	return w
}

// key omits River, because a job has no reply for a repeated request to receive.
func (e effects) key() bench.Workload {
	entries := []entry{
		{bench.Protocluster, e.many, keyedGrains(1, true)},
		{"generated key", e.many, keyedGrains(1, false)},
		{noKey, e.many, plainGrains(1)},
	}
	if e.store.driver == "pgx" {
		entries = append(entries,
			entry{plainPgx, e.some, openPgxBank},
			entry{batchedPgx, e.many, openBatchedBank},
			entry{dbosFlows, e.fewest, openDBOSBank})
	}
	return e.throughput("key", "Requests with an idempotency key", depositToOwn, entries...)
}

func (e effects) keyOnThree() bench.Workload {
	return e.throughput("key-3members", "Requests with an idempotency key, 3 members", depositToOwn,
		entry{bench.Protocluster, e.some, keyedGrains(3, true)},
		entry{noKey, e.some, plainGrains(3)},
		entry{oneMember, e.some, keyedGrains(1, true)},
		entry{plainPgx, e.some, openPgxBank})
}

func (e effects) transfer() bench.Workload {
	return e.throughput("transfer", "Transfers through the outbox", transferToAny,
		entry{bench.Protocluster, e.some, batchedGrains(1)},
		entry{noBatches, e.some, grainBank{members: 1}.open},
		entry{plainSQL, e.some, openSQLBank},
		entry{plainPgx, e.some, openPgxBank},
		entry{batchedPgx, e.many, openBatchedBank},
		entry{riverQueue, e.fewest, openRiverBank},
		entry{dbosFlows, e.fewest, openDBOSBank})
}

func (e effects) transferHot() bench.Workload {
	return e.throughput("transfer-hot", "Transfers through the outbox to one account", transferToOne,
		entry{bench.Protocluster, e.some, batchedGrains(1)},
		entry{noBatches, e.few, grainBank{members: 1}.open},
		entry{plainSQL, e.few, openSQLBank},
		entry{plainPgx, e.few, openPgxBank},
		entry{batchedPgx, e.many, openBatchedBank},
		entry{riverQueue, e.fewest, openRiverBank},
		entry{dbosFlows, e.fewest, openDBOSBank})
}

func (e effects) transferLatency() bench.Workload {
	return bench.Workload{
		Name:  "effects/transfer-latency/" + e.store.name,
		Title: fmt.Sprintf("One transfer until its credit commits, %s, 1 caller", e.store.title),
		Metrics: []bench.Metric{
			{Name: "p50 latency", Unit: "ns", LessBetter: true},
		},
		Contenders: e.contenders(payments{callers: 1, accounts: transferToAny}, []entry{
			{bench.Protocluster, e.some, batchedGrains(1)},
			{plainPgx, e.some, openPgxBank},
			{riverQueue, e.few, openRiverBank},
			{dbosFlows, e.few, openDBOSBank},
		}),
	}
}
