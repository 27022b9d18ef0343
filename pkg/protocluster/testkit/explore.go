package testkit

import (
	"context"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/testkit/internal/explore"
)

// A Scenario describes a service, a workload and an invariant for [Explore]. Kinds, Run and
// Check are required. They are called in that order in every run, and runs never overlap.
// Run and Check must report problems by returning an error, not by failing the test.
type Scenario struct {
	// Claim states the invariant as a sentence, such as "A customer pays once for each seat." It is
	// the headline of a failure's report and trace.
	Claim string

	// Kinds returns the kinds that every member hosts. The store is empty, and Explore injects
	// faults into it. Kinds is also the place to reset variables that Run and Check share, and
	// to create fakes of external services, which should mark their calls with [External].
	Kinds func(store state.Store) []cluster.Kind
	// Run performs the workload through a client, while faults are being injected. Any request
	// may fail, so Run should retry or record the outcome as a real caller would. An error
	// fails the test. The context expires after an hour of virtual time, plus the length of any long fault.
	Run func(ctx context.Context, client *cluster.Cluster) error
	// Check verifies the invariant once the faults are over and the cluster has recovered. An
	// error fails the test. The context expires after an hour of virtual time.
	Check func(ctx context.Context, client *cluster.Cluster) error

	// Members is the number of members. Zero means 3.
	Members int
	// Options configure the cluster. The default lookup is partition, so kinds are strict by
	// default. [Run] has that default only if a kind must be strict.
	Options []ClusterOption
	// Settle is how long the cluster must run without a fault between Run and Check, in virtual
	// time. It lets background work such as reminders finish. Zero means 15 seconds, and the limit is six hours.
	Settle time.Duration
	// Random is the number of random schedules to try after the single faults. Zero means 50,
	// and a negative number means none.
	Random int
	// Seed selects the random schedules.
	Seed uint64
	// Outlast lists timeouts and delays of the service, such as the time for which a seat is held. Faults
	// normally last six seconds. For each duration, Explore also tries delays, outages, pauses and partitions
	// that last six seconds longer, so Run and Check must accept that the timer may expire. Each such run
	// simulates that time, so a duration of over six hours is left out, and makes the search incomplete.
	// Test such a timer with [Cluster.Skip].
	Outlast []time.Duration

	// Runs limits the number of runs, not counting those that shrink and confirm a failure. A limited search
	// spreads its runs over all types of fault and the whole scenario. Zero means no limit, unless Budget is set.
	Runs int
	// Budget is another way to set Runs: it allows one run for every 50 milliseconds, however long the runs take.
	// If both are set, Runs is the limit.
	Budget time.Duration
	// MustFinish makes an incomplete search fail the test. It also keeps Explore from giving up to avoid
	// the timeout of go test.
	MustFinish bool
}

// Explore searches for faults that make a scenario fail. It runs the scenario many times,
// each time on a new cluster in a new [testing/synctest] bubble, so it must not be called
// from inside a bubble.
//
// The first run has no faults, and records the points at which virtual actors exchange
// messages, use the store or call an [External] system. Explore then tries every applicable fault at
// each of those points: losing a message, killing, pausing or partitioning the member, moving its
// actors, or taking the store down. It also tries random schedules that have up to three faults
// and vary the order of concurrent calls.
//
// A run also fails if it leaks a goroutine, or if the Apply function of a journal is not deterministic.
//
// When a run fails, Explore removes the faults that the failure doesn't need, and checks that
// the remaining schedule reproduces it. It then fails the test with the error, a trace and a
// command that replays the schedule. The command sets the environment variable
// TESTKIT_REPLAY, which applies to every call of Explore, so give each call its own test or
// subtest.
//
// A failure or a replay also names an HTML file that draws the run. The file is written to the
// directory in the environment variable TESTKIT_TRACES, or else to a new temporary directory.
// Set the variable to "off" to write no file.
//
// If the test binary dies during a run, for example because a goroutine panics, the replay command
// follows its last output. Explore runs the program tail for that purpose. Where there is none, go test -v
// logs the command before each run.
//
// If no run fails, Explore logs what it covered. The search is incomplete if it reached its limit of
// runs, if most of the points did not recur in later runs, or if it gave up after using both a minute (or
// the Budget) and a third of the time until go test's timeout. Explore then marks the test as skipped and prints a
// warning on the terminal. Without a terminal or -v, go test prints only "ok" if it is given a package, even ".".
// Set Scenario.MustFinish to fail the test instead, as CI should.
func Explore(t *testing.T, s Scenario) {
	t.Helper()
	explore.Test(t, s.plan())
}

func (s Scenario) plan() explore.Scenario {
	return explore.Scenario{
		Claim: s.Claim, Kinds: s.Kinds, Run: s.Run, Check: s.Check, Members: s.Members, Start: starter(s.Options...), Settle: s.Settle,
		Random: s.Random, Seed: s.Seed, Outlast: s.Outlast, Runs: s.Runs, Budget: s.Budget, MustFinish: s.MustFinish,
	}
}

// External marks a call to a fake of the named external system, such as a payment provider. It
// returns call(ctx, request). Outside [Explore], it does nothing else.
//
// In Explore, the system gets a lane in the trace, and a member's call is a fault point. The request
// may be lost, the response may be lost after call has run, the system may be down, and the member
// may be killed or paused on either side of the call. The caller gets the same error whichever
// message is lost. Calls made by Scenario.Run and Scenario.Check are drawn, but never fail.
//
// External may be called by a handler, or by a goroutine that a handler starts. Code that is further
// removed, such as the function of a timer, must pass a context derived from the handler's, or else
// its calls are only drawn. External blocks in virtual time, so don't hold a lock while calling it.
func External[Q, R any](ctx context.Context, system string, request Q, call func(context.Context, Q) (R, error)) (R, error) {
	return explore.External(ctx, system, request, call)
}
