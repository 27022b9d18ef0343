package callstatus_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/poison"
)

var start = time.Unix(1e9, 0)

// A life is a stored call, and what has really happened to it.
type life struct {
	row      callstatus.Row
	now      time.Time
	failures int
	trace    string
}

func (l life) call() callstatus.Call { return callstatus.Decode(l.row, callstatus.Context{}, l.now) }

func (l life) after(event string, r callstatus.Row) life {
	l.row, l.trace = r, l.trace+" "+event
	return l
}

// successors returns every life that follows l after one more event.
func (l life) successors(t *testing.T, limited bool, policy callstatus.Policy) (next []life) {
	t.Helper()
	status := l.call().Status
	if status == callstatus.Parked {
		l.row.Attempts, l.row.Wake, l.failures = 0, time.Unix(0, 0), 0 // as a store does
		return []life{l.after("retry", l.row)}
	}
	if status == callstatus.Queued {
		l.now = l.now.Add(365 * 24 * time.Hour)
		require.True(t, l.row.Wake.After(l.now), "a queued call is delivered from the inbox:%s", l.trace)
	} else if l.row.Wake.After(l.now) {
		l.now = l.row.Wake
	}
	for _, event := range []string{"paused", "no budget", "begin"} {
		facts := callstatus.Facts{Paused: event == "paused", Limited: limited, Offered: status == callstatus.Queued, Policy: policy}
		if policy.For > 0 {
			facts.Budget = func() bool { return event != "no budget" }
		}
		switch decision, r := l.call().Begin(facts, l.now); {
		case decision != callstatus.Run:
			next = append(next, l.after(event, r))
		case event == "begin":
			require.True(t, !limited || facts.Offered, "it runs without a turn:%s", l.trace)
			next = append(next, l.endings(policy)...)
		default:
			require.NotEqual(t, "paused", event, "it runs during a pause:%s", l.trace)
		}
	}
	return next
}

// endings returns every life that follows an attempt, other than a success.
func (l life) endings(policy callstatus.Policy) []life {
	c, failed, waited := l.call(), l, l
	failed.failures++
	waited.failures = max(l.failures, 1)
	return []life{
		failed.after("fail", c.Fail(callstatus.Fault{Cause: "down", FailingFor: c.FailingFor(l.now)}, policy, l.now)),
		waited.after("index", c.AwaitIndex("no index", l.now)),
		l.after("interrupt", c.Row()),
		l.after("crash", c.Count(l.now)),
		l.after("stash", c.Stash(l.now)),
	}
}

func TestTransitions_InEveryShortHistory(t *testing.T) {
	moves := make(map[string]bool)
	var walk func(l life, depth int, limited bool, policy callstatus.Policy)
	walk = func(l life, depth int, limited bool, policy callstatus.Policy) {
		for _, next := range l.successors(t, limited, policy) {
			was, is := l.call(), next.call()
			moves[fmt.Sprint(was.Status, ">", is.Status)] = true
			if next.failures == 0 && is.Status != callstatus.Parked {
				require.Zero(t, is.Failures, "a call that has never failed has failures:%s", next.trace)
			}
			require.LessOrEqual(t, is.Failures, next.failures, next.trace)
			if was.Status == callstatus.Queued && is.Status == callstatus.Queued {
				require.Equal(t, l.row.Queued, next.row.Queued, "it has lost its place:%s", next.trace)
			}
			if hasHold := !next.row.Queued.IsZero() || next.row.Crashes > 0; hasHold {
				require.True(t, next.row.MayHaveQueueEntry(), "its hold would not be read:%s", next.trace)
			}
			if waits := next.row.Wake.IsZero() || next.row.Wake.After(next.now); waits && !next.row.Delayed {
				require.Positive(t, next.row.Attempts, "its successors would overtake it:%s", next.trace)
			}
			if depth > 1 {
				walk(next, depth-1, limited, policy)
			}
		}
	}
	for _, policy := range []callstatus.Policy{{}, {For: time.Second, MaxDelay: time.Minute}} {
		for _, limited := range []bool{false, true} {
			walk(life{row: callstatus.Row{Due: start, Wake: time.Unix(0, 0)}, now: start}, 5, limited, policy)
			walk(life{row: callstatus.Row{Due: start.Add(time.Hour), Wake: start.Add(time.Hour), Delayed: true}, now: start}, 5, limited, policy)
		}
	}
	// A call is ready again after an interruption or a stash, and Begin then follows.
	assert.Equal(t, []string{
		"delayed>failing", "delayed>queued", "delayed>ready", "delayed>suspect",
		"failing>failing", "failing>parked", "failing>queued", "failing>suspect",
		"parked>ready",
		"queued>failing", "queued>parked", "queued>queued", "queued>ready", "queued>suspect",
		"ready>failing", "ready>queued", "ready>ready", "ready>suspect",
		"suspect>failing", "suspect>parked", "suspect>queued", "suspect>suspect",
	}, slices.Sorted(maps.Keys(moves)))
}

func TestBegin_ParksACallThatKeepsCrashing(t *testing.T) {
	l := life{row: callstatus.Row{Due: start, Wake: start}, now: start}
	for range poison.Limit {
		decision, _ := l.call().Begin(callstatus.Facts{}, l.now)
		require.Equal(t, callstatus.Run, decision)
		l.row = l.call().Count(l.now)
	}
	_, l.row = l.call().Begin(callstatus.Facts{}, l.now)
	assert.Equal(t, callstatus.Parked, l.call().Status)
}

func TestAfterPause_RestartsThePeriodOfACallThatWasQueuedBefore(t *testing.T) {
	l := life{row: callstatus.Row{Due: start, Wake: start}, now: start}
	l.row = l.call().Fail(callstatus.Fault{Cause: "down"}, callstatus.Policy{For: time.Hour, MaxDelay: time.Minute}, start)
	_, l.row = l.call().Begin(callstatus.Facts{Limited: true}, start.Add(time.Minute))
	l.now = start.Add(2 * time.Hour)
	assert.Equal(t, 2*time.Hour, l.after("", l.call().AfterPause(start)).call().FailingFor(l.now))
	assert.Zero(t, l.after("", l.call().AfterPause(l.now)).call().FailingFor(l.now))
}

func TestDecode_TheRowsOfEarlierReleases(t *testing.T) {
	later, failure := start.Add(time.Hour), "down [failing since 2001-09-09T01:46:40Z]"
	for name, tc := range map[string]struct {
		row      callstatus.Row
		known    callstatus.Context
		status   callstatus.Status
		failures int
	}{
		"posted":              {row: callstatus.Row{Wake: time.Unix(0, 0)}, status: callstatus.Ready},
		"delayed":             {row: callstatus.Row{Wake: later, Delayed: true}, status: callstatus.Delayed},
		"behind":              {row: callstatus.Row{Wake: start}, known: callstatus.Context{Blocked: true}, status: callstatus.Blocked},
		"queued for an hour":  {row: callstatus.Row{Wake: later, Attempts: 1, Queued: start}, status: callstatus.Queued},
		"with a turn":         {row: callstatus.Row{Wake: later, Queued: start}, known: callstatus.Context{Running: true}, status: callstatus.Running},
		"released":            {row: callstatus.Row{Wake: start, Attempts: 1}, status: callstatus.Ready},
		"blocking successors": {row: callstatus.Row{Wake: later, Attempts: 1}, status: callstatus.Running},
		"has saved":           {row: callstatus.Row{Wake: start, Type: "unfinished Charge"}, status: callstatus.Running},
		"failing":             {row: callstatus.Row{Wake: later, Attempts: 3, Error: failure}, status: callstatus.Failing, failures: 3},
		"retried":             {row: callstatus.Row{Wake: start, Error: "down"}, status: callstatus.Ready},
		"parked":              {row: callstatus.Row{Attempts: 10, Error: "down"}, status: callstatus.Parked, failures: 10},
	} {
		c := callstatus.Decode(tc.row, tc.known, start)
		assert.Equal(t, tc.status, c.Status, name)
		assert.Equal(t, tc.failures, c.Failures, name)
	}
}
