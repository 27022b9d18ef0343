//go:build integration

package integration_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/checker"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// waitTimeout bounds operations that should finish quickly. It is not a guarantee of the
// library.
const waitTimeout = 30 * time.Second

// Each member normally has its own loopback address, so all members use the same ports.
const (
	memberPort   = 7000
	providerPort = 7001
)

// A testCluster is a multi-process cluster with its store and checker. Its methods must
// be called from the test's goroutine.
type testCluster struct {
	testing.TB // the current subtest

	root          testing.TB    // all processes are killed when this test ends
	dir           string        // log directory
	name          string        // cluster name
	network       string        // common prefix of the host addresses
	store         store         // nil in an eventual cluster
	starts        time.Duration // how long the store took to start
	checker       *checker.Server
	members       []*nodeProcess // indexed by slot; nil for an empty slot
	clients       []*nodeProcess
	started       int
	layout        layout
	rounds        int64 // iterations of spin per millisecond
	stalls        *stalls
	traffic       *rand.Rand     // chooses the requests; safe for concurrent use
	gone          []*nodeProcess // processes that the test has ended
	expectedError string         // an error that is expected in the logs, or ""
	stateDB       string         // location of the state store, or "" for none
}

// size specifies the processes of a testCluster.
type size struct {
	servers, members, clients int
	stateDB                   string // location of the state store
	layout                    layout
	store                     store // a running view store to use instead of new servers, or nil
}

// layout specifies how the member processes run.
type layout struct {
	// sameHost puts all members on one host address, which lets them verify that
	// another member's process has exited. Otherwise they behave as if they were on
	// separate machines. It is supported only in strict clusters.
	sameHost bool
	// parents runs each member under a parent process.
	parents bool
}

// startCluster starts a cluster and waits until all nodes have joined. With no store
// servers, the cluster is eventual.
func startCluster(t testing.TB, s size) *testCluster {
	t.Helper()
	dir, err := os.MkdirTemp("", "chaos-") //nolint:usetesting // the directory is kept if the test fails
	if err != nil {
		t.Fatal(err)
	}
	pid := os.Getpid()
	f := &testCluster{TB: t, root: t, dir: dir, name: filepath.Base(dir), stateDB: s.stateDB, layout: s.layout, store: s.store,
		network: fmt.Sprintf("127.%d.%d.", 64+pid/256%64, pid%256)}
	f.traffic = soak.Rand(t)
	f.rounds = calibrate()
	f.stalls = watchStalls(t)
	t.Cleanup(func() { f.cleanLogs() })
	f.Logf("logs are in %s", dir)
	journal, err := os.Create(filepath.Join(dir, "journal.jsonl"))
	if err == nil {
		f.checker, err = checker.Start(t.Context(), 2*runtime.GOMAXPROCS(0), journal)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := f.checker.Close(); err != nil {
			t.Error(err)
		}
		_ = journal.Close()
	})
	if s.servers > 0 {
		begin := time.Now()
		f.store = f.startStore(s.servers)
		f.starts = time.Since(begin)
	}
	f.members, f.clients = make([]*nodeProcess, s.members), make([]*nodeProcess, s.clients)
	f.start(f.slots()...)
	for i := range f.clients {
		f.clients[i] = f.launch(nodeConfig{Process: fmt.Sprint("client-", i+1), Place: f.place(i),
			Bind: f.host(101+i) + fmt.Sprint(":", providerPort)})
		f.await(f.clients[i])
	}
	return f
}

func (f *testCluster) host(n int) string { return f.network + fmt.Sprint(n) }

// place returns the store location for the node in slot, or the zero value if there is no
// store.
func (f *testCluster) place(slot int) place {
	if f.store == nil {
		return place{}
	}
	return f.store.place(slot)
}

// address returns the listen address of the member in slot.
func (f *testCluster) address(slot int) string {
	host, port := f.hostPort(slot)
	return fmt.Sprint(host, ":", port)
}

func (f *testCluster) hostPort(slot int) (host string, port int) {
	if f.layout.sameHost {
		return f.host(11), memberPort + 10*slot
	}
	return f.host(11 + slot), memberPort
}

func (f *testCluster) slots() []int {
	slots := make([]int, len(f.members))
	for i := range slots {
		slots[i] = i
	}
	return slots
}

// start starts the members in slots concurrently and waits until they have joined.
func (f *testCluster) start(slots ...int) {
	f.Helper()
	for _, slot := range slots {
		f.launchMember(slot)
	}
	for _, slot := range slots {
		f.await(f.members[slot])
	}
}

// launchMember starts the member in slot without waiting for it to join.
func (f *testCluster) launchMember(slot int) {
	f.Helper()
	f.started++
	host, port := f.hostPort(slot)
	f.members[slot] = f.launch(nodeConfig{
		Process: fmt.Sprintf("member-%d.%d", slot+1, f.started), Host: host, Port: port,
		Place: f.place(slot), Bind: f.host(11+slot) + fmt.Sprint(":", providerPort), Parent: f.layout.parents, StateDB: f.stateDB,
	})
}

func (f *testCluster) launch(config nodeConfig) *nodeProcess {
	f.Helper()
	config.Cluster, config.Checker = f.name, f.checker.Address()
	config.Seed = f.host(11) + fmt.Sprint(":", providerPort)
	return launch(f.root, f.dir, config)
}

func (f *testCluster) await(p *nodeProcess) {
	f.Helper()
	f.awaitWithin(p, waitTimeout)
}

func (f *testCluster) awaitWithin(p *nodeProcess, d time.Duration) {
	f.Helper()
	ctx, cancel := context.WithTimeout(f.Context(), d)
	defer cancel()
	if err := p.join(ctx); err != nil {
		f.Fatal(err)
	}
}

// kill sends SIGKILL to the member in slot.
func (f *testCluster) kill(slot int) {
	f.members[slot].Kill()
	f.dismiss(slot)
}

// terminate makes the member in slot leave gracefully.
func (f *testCluster) terminate(slot int) {
	f.Helper()
	ctx, cancel := context.WithTimeout(f.Context(), waitTimeout)
	defer cancel()
	if err := f.members[slot].terminate(ctx); err != nil {
		f.Errorf("leave: %v", err)
	}
	f.dismiss(slot)
}

func (f *testCluster) dismiss(slot int) {
	f.gone = append(f.gone, f.members[slot])
	f.members[slot] = nil
}

// stop pauses the member in slot with SIGSTOP.
func (f *testCluster) stop(slot int) {
	f.Helper()
	if err := f.members[slot].stop(); err != nil {
		f.Fatal(err)
	}
}

// resume continues a stopped member and reports the pause to the checker.
func (f *testCluster) resume(slot int) { f.checker.Paused(f.members[slot].resume()) }

// nodes returns all running members and clients.
func (f *testCluster) nodes() []*nodeProcess {
	var nodes []*nodeProcess
	for _, p := range slices.Concat(f.members, f.clients) {
		if p != nil {
			nodes = append(nodes, p)
		}
	}
	return nodes
}

// cut replaces each process's cuts with its entry in by; a missing entry heals all of
// that process's cuts. It skips paused processes and waits for the others to apply the
// change.
func (f *testCluster) cut(by map[*nodeProcess]cuts) {
	f.Helper()
	ctx, cancel := context.WithTimeout(f.Context(), waitTimeout)
	defer cancel()
	var telling sync.WaitGroup
	for _, p := range f.nodes() {
		c := by[p]
		if c == nil {
			c = cuts{}
		}
		if p.pausedAt != 0 {
			continue
		}
		telling.Go(func() {
			if _, err := p.tell(ctx, command{Cut: &c}); err != nil {
				f.Error(err)
			}
		})
	}
	telling.Wait()
}

// statuses returns the view and statistics of every running node.
func (f *testCluster) statuses(ctx context.Context) (map[*nodeProcess]report, error) {
	statuses := make(map[*nodeProcess]report)
	var (
		mu     sync.Mutex
		faults []error
		asking sync.WaitGroup
	)
	for _, p := range f.nodes() {
		asking.Go(func() {
			r, err := p.tell(ctx, command{Status: &struct{}{}})
			mu.Lock()
			defer mu.Unlock()
			statuses[p], faults = r, append(faults, err)
		})
	}
	asking.Wait()
	return statuses, errors.Join(faults...)
}

// agree waits until all nodes have the same view, containing exactly the running members,
// and returns its epoch. On timeout, the error lists each node's view.
func (f *testCluster) agree(ctx context.Context) (epoch uint64, err error) {
	for {
		statuses, fault := f.statuses(ctx)
		if fault == nil {
			if epoch, fault = f.oneView(statuses); fault == nil {
				return epoch, nil
			}
		}
		if err == nil || ctx.Err() == nil { // keep the last error that was not caused by the deadline
			err = fault
		}
		if !background.Sleep(ctx, 10*time.Millisecond) {
			return 0, err
		}
	}
}

// converge is like agree, but fails the test after waitTimeout.
func (f *testCluster) converge() (epoch uint64) {
	f.Helper()
	return f.convergeWithin(waitTimeout)
}

func (f *testCluster) convergeWithin(d time.Duration) (epoch uint64) {
	f.Helper()
	ctx, cancel := context.WithTimeout(f.Context(), d)
	defer cancel()
	epoch, err := f.agree(ctx)
	if err != nil {
		f.dump()
		f.Fatal(err)
	}
	return epoch
}

// oneView returns the epoch if all nodes have the same view and it contains exactly the
// running members. Otherwise it returns an error that lists their views.
func (f *testCluster) oneView(statuses map[*nodeProcess]report) (epoch uint64, err error) {
	var want []string
	for slot, p := range f.members {
		if p != nil {
			want = append(want, f.address(slot))
		}
	}
	seen := make(map[string][]string)
	for p, r := range statuses {
		text := f.viewText(r.View)
		seen[text] = append(seen[text], p.config.Process)
		epoch = max(epoch, r.View.Epoch)
	}
	expected := f.viewText(&cluster.View{Epoch: epoch, Members: upAt(want)})
	if len(seen) == 1 && seen[expected] != nil {
		return epoch, nil
	}
	var text strings.Builder
	for _, view := range slices.Sorted(maps.Keys(seen)) {
		slices.Sort(seen[view])
		fmt.Fprintf(&text, "\n\t%s: %v", view, seen[view])
	}
	return 0, fmt.Errorf("want view %s, got:%s", expected, text.String())
}

func upAt(addresses []string) []cluster.Member {
	var members []cluster.Member
	for _, a := range addresses {
		members = append(members, cluster.Member{Address: a, Status: cluster.Up})
	}
	return members
}

// viewText summarizes a view for comparison. It omits the epoch in an eventual cluster,
// where epochs are local to each node.
func (f *testCluster) viewText(v *cluster.View) string {
	var members []string
	for _, m := range v.Members {
		text := strings.TrimSuffix(strings.TrimPrefix(m.Address, f.network), fmt.Sprint(":", memberPort))
		if m.Status != cluster.Up {
			text += " " + m.Status.String()
		}
		members = append(members, text)
	}
	slices.Sort(members)
	if f.store == nil {
		return fmt.Sprint(members)
	}
	return fmt.Sprintf("epoch %d with %v", v.Epoch, members)
}

// tell sends a command to p and waits up to two minutes for the report.
func (f *testCluster) tell(p *nodeProcess, o command) report {
	f.Helper()
	ctx, cancel := context.WithTimeout(f.Context(), 2*time.Minute)
	defer cancel()
	r, err := p.tell(ctx, o)
	if err != nil {
		f.dump()
		f.Fatal(err)
	}
	return r
}

// sweep makes a client send requests to identities until all have responded.
func (f *testCluster) sweep(identities []string, timeout time.Duration) *sweepResult {
	f.Helper()
	return f.tell(f.clients[0], command{Sweep: &sweep{Identities: identities, Timeout: timeout}}).Swept
}

// names returns n identities with the prefix group.
func names(group string, n int) []string {
	identities := make([]string, n)
	for i := range identities {
		identities[i] = fmt.Sprintf("%s-%d", group, i)
	}
	return identities
}

// load makes every client send requests until halt is called.
func (f *testCluster) load(l load) {
	f.Helper()
	for _, p := range f.clients {
		l.Seed = f.traffic.Uint64()
		f.tell(p, command{Load: &l})
	}
}

// halt stops the load, waits until the checker has received all reports, and returns the
// outcomes of the requests.
func (f *testCluster) halt() loadResult {
	f.Helper()
	var total loadResult
	for _, p := range f.clients {
		r := f.tell(p, command{Halt: &struct{}{}})
		total.Answered += r.Loaded.Answered
		total.NotExecuted += r.Loaded.NotExecuted
		total.Refused += r.Loaded.Refused
		total.Unknown += r.Loaded.Unknown
		total.Latencies = append(total.Latencies, r.Loaded.Latencies...)
	}
	f.settle()
	return total
}

// settle waits until the checker has received every report sent by the running nodes.
func (f *testCluster) settle() {
	f.Helper()
	ctx, cancel := context.WithTimeout(f.Context(), waitTimeout)
	defer cancel()
	statuses, err := f.statuses(ctx)
	if err != nil {
		f.Fatal(err)
	}
	for p, r := range statuses {
		if err := f.checker.Settle(ctx, p.config.Process, r.Reported); err != nil {
			f.Error(err)
		}
	}
}

// cleanLogs removes the logs unless the test failed or CHAOS_KEEP is set.
func (f *testCluster) cleanLogs() {
	if !f.Failed() && os.Getenv("CHAOS_KEEP") == "" {
		_ = os.RemoveAll(f.dir)
		return
	}
	f.Logf("the logs of all processes are in %s", f.dir)
}

// dump makes every process write its goroutine stacks to its log.
func (f *testCluster) dump() {
	ctx, cancel := context.WithTimeout(f.Context(), waitTimeout)
	defer cancel()
	for _, p := range f.nodes() {
		if p.pausedAt == 0 {
			_, _ = p.tell(ctx, command{Dump: &struct{}{}}) // best effort: this may be the process that failed
		}
	}
}
