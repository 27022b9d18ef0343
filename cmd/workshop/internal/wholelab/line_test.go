package wholelab_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/wholewire"
)

const watched = wholewire.Watched

// scene returns the record of a part's scene whose warm-up begins at 1 s, and whose trial begins at 10 s and has the target n1.
func scene(reports ...events) wholelab.Record {
	all := slices.Concat(reports...)
	slices.SortStableFunc(all, func(a, b wholewire.Event) int { return a.At.Compare(b.At) })
	first := func(second int) int { return len(all) - len(all.After(at(second).Add(-1))) }
	return wholelab.Record{Events: all, Phases: []wholelab.Phase{
		{Name: wholelab.Join, Began: at(0)},
		{Name: wholelab.WarmUp, Began: at(1), First: first(1)},
		{Name: wholelab.Trial, Began: at(10), First: first(10), Target: "n1"},
	}}
}

func event(member string, kind wholewire.Kind, second int) events {
	return events{{Kind: kind, Member: member, At: at(second)}}
}

// call returns a required call, which fails unless its error is "".
func call(id string, second int, err string) events {
	return events{
		{Kind: wholewire.Calling, Member: "n2", ID: id, At: at(second)},
		{Kind: wholewire.Called, Member: "n2", ID: id, At: at(second), Error: err},
	}
}

// life returns an activation that starts with its first answer. It stops at the given second, unless that is 0.
func life(member, id string, stop int, answers ...int) events {
	var activation uint64
	for _, c := range fmt.Sprint(member, id, answers) {
		activation = 31*activation + uint64(c)
	}

	all := events{{Kind: wholewire.Starting, At: at(answers[0])}}
	for i, second := range answers {
		all = append(all, wholewire.Event{Kind: wholewire.Answered, At: at(second), Count: i + 1, Text: fmt.Sprint(activation, i)})
	}
	if stop != 0 {
		all = append(all, wholewire.Event{Kind: wholewire.Stopping, At: at(stop)})
	}
	for i := range all {
		all[i].Member, all[i].ID, all[i].Activation = member, id, activation
	}
	return all
}

// users returns 100 users, which answer at the given second on the members that host selects.
func users(second int, host func(i int) string) (all events) {
	for i := range 100 {
		all = append(all, life(host(i), fmt.Sprint("user/", i), 0, second)...)
	}
	return all
}

func optional(member string, kind wholewire.Kind, second int) events {
	return events{{Kind: kind, Member: member, At: at(second), Optional: true}}
}

func traced(member, function string, second int) events {
	return events{{Kind: wholewire.Traced, Member: member, At: at(second), Function: function}}
}

func stuck(place string) events {
	return events{{Kind: wholewire.Stuck, Member: "n1", At: at(20), Function: "F", Text: "chapters/chapter4/" + place}}
}

func TestJudgePart_MeasuresTheHarm(t *testing.T) {
	among := func(members ...string) func(int) string { return func(i int) string { return members[i%len(members)] } }
	before := users(5, among("n2", "n3"))
	resumed := event("n1", wholewire.Resumed, 17)
	end := event("n1", wholewire.Inspected, 20)
	once := life("n1", watched, 0, 11)

	for _, c := range []struct {
		part   wholelab.Part
		record wholelab.Record
		want   string
	}{
		{wholelab.Kinds, scene(call("user/1", 11, ""), call(wholewire.Ghost, 11, "")), "passed 1 of 1 kinds were reached from every member"},
		{wholelab.Kinds, scene(call("user/1", 11, ""), call("room/1", 11, "no")), "failed 1 of 2 kinds could not be reached"},
		{wholelab.Kinds, scene(call("user/1", 11, ""), call("user/1", 11, "")[:1]), "failed 1 of 1 kinds could not be reached"},
		{wholelab.Kinds, scene(call("user/1", 11, ""), call(wholewire.Ghost, 11, "no")), "failed 1 calls to an unknown kind were not rejected"},

		{wholelab.Placement, scene(before, users(15, among("n2", "n3", "n1", "n1"))), "passed 0 of 100 users moved between members that stayed"},
		{wholelab.Placement, scene(before, users(15, among("n2", "n2", "n1", "n1"))), "failed 25 of 100 users moved between members that stayed"},
		{wholelab.Placement, scene(before, users(15, among("n2", "n3"))), "failed the third member got 0 of 100 users"},
		{wholelab.Placement, scene(before, users(15, among("n1"))), "failed the third member got 100 of 100 users"},
		{wholelab.Placement, scene(call("user/1", 5, ""), call("user/2", 5, "no")), "failed 1 of 2 calls failed"},

		{wholelab.Lookup, scene(call(watched, 11, ""), call(watched, 11, ""), once), "passed 2 first calls started user/123 once"},
		{wholelab.Lookup, scene(call(watched, 11, ""), once, life("n1", watched, 0, 12)), "failed 1 first calls started user/123 2 times"},
		{wholelab.Lookup, scene(once, life("n1", "user/1", 0, 2, 4), life("n2", "user/1", 0, 3)), "failed user/1 was active twice"},
		{wholelab.Lookup, scene(once, once[1:]), "failed a message was handled twice"},

		{wholelab.Lease, scene(life("n1", watched, 17, 5, 11), life("n2", watched, 0, 16), resumed), "passed the replaced host answered 0 of 0 calls"},
		{wholelab.Lease, scene(life("n1", watched, 0, 5, 18), life("n2", watched, 0, 16), resumed), "failed a zombie answered 1 of 0 calls"},
		{wholelab.Lease, scene(life("n1", watched, 0, 18), life("n2", watched, 0, 16), resumed), "failed a zombie answered 1 of 0 calls"},

		{wholelab.Failover, scene(life("n1", watched, 13, 5, 12), life("n2", watched, 0, 16)), "passed one host at a time, with a takeover after 6.0 s"},
		{wholelab.Failover, scene(life("n1", watched, 13, 5, 13), life("n2", watched, 0, 11)), "failed two hosts answered at once, for 2.0 s"},
		{wholelab.Failover, scene(life("n1", watched, 13, 5), life("n2", "user/1", 11, 5), life("n2", watched, 0, 16)), "failed 1 users were stopped whose host had not failed"},
		{wholelab.Failover, scene(life("n1", watched, 13, 5), call(watched, 11, "no")), "failed 1 of 1 calls failed"},

		{
			wholelab.Eviction, scene(life("n1", watched, 11, 9), call(watched, 11, ""), life("n1", wholelab.Regular, 0, 11), end),
			"passed 1 of 1 idle users evicted, 0 of 1 messages lost",
		},
		{wholelab.Eviction, scene(life("n1", watched, 0, 9), life("n1", "user/1", 11, 9), end), "failed 1 of 2 idle users stayed in memory"},
		{wholelab.Eviction, scene(life("n1", wholelab.Regular, 13, 11, 12), end), "failed 1 of 1 users were evicted too early"},
		{wholelab.Eviction, scene(life("n1", watched, 11, 9), call(watched, 11, "no")), "failed 1 of 1 messages were lost during a slow stop"},
	} {
		line := wholelab.JudgePart(c.part, c.record)
		assert.Equal(t, c.want, string(line.Outcome)+" "+line.Summary)
	}
}

func TestJudgePart_JudgesOnlyTheMoneyOfWallet(t *testing.T) {
	r := scene(life("n1", wholewire.Wallet, 0, 11, 18), life("n2", wholewire.Wallet, 0, 16), stall("n1", 11, 12))
	r.Audits = []wallet.Result{{Money: wallet.Money{Acknowledged: 111}}, {Scenario: wallet.LateWrite, Money: wallet.Money{Acknowledged: 111}}}
	assert.Equal(t, labproc.Line{Outcome: labproc.Passed, Summary: "0 of $222 lost, and nothing doubled"}, wholelab.JudgePart(wholelab.Wallet, r))

	r.Audits[1].Findings = []wallet.Finding{{Summary: "never serves", Detail: "Oh.", Tasks: []wallet.Task{{Round: 3}}}}
	assert.Equal(t, "never serves", wholelab.JudgePart(wholelab.Wallet, r).Summary)

	r.Audits[1].Money.Lost = 100
	want := labproc.Line{
		Outcome: labproc.Failed, Summary: "$100 of $222 lost, and $0 doubled", Detail: wallet.LateWrite.Story() + " Oh. See round 3.",
	}
	assert.Equal(t, want, wholelab.JudgePart(wholelab.Wallet, r))
}

func TestJudgePart_QuotesTheErrorThatSaysMost(t *testing.T) {
	r := scene(call("user/1", 11, "no props"), call("room/1", 12, "context canceled while connecting"), call(wholewire.Ghost, 13, "no"))
	assert.Equal(t, "n2's call to user/1 failed with `no props`.", wholelab.JudgePart(wholelab.Kinds, r).Detail)
}

func TestJudgePart_BlamesNoCodeForTheMachine(t *testing.T) {
	reached := call("user/1", 11, "")
	unreached := slices.Concat(event("n2", wholewire.GaveUp, 13), call("user/1", 11, "")[:1], call("user/1", 13, "no")[1:])
	dropped := events{{Kind: wholewire.Viewed, Member: "n1", At: at(2), Epoch: 1}} // the script has caused no change
	broken := call("user/1", 11, "EOF")
	broken[1].Unknown = true
	shortStalls := func(apart time.Duration) (all events) {
		for i := range time.Duration(3) {
			all = append(all, wholewire.Event{Kind: wholewire.Stalled, Member: "n3", At: at(11).Add(i * apart), Length: 200 * time.Millisecond})
		}
		return all
	}

	for _, c := range []struct {
		name           string
		record         wholelab.Record
		crash, trouble string
		exited         bool
		want           labproc.Outcome
		wantPlace      string
	}{
		{name: "a timeout after a stall", record: scene(unreached, stall("n3", 11, 12)), want: labproc.Unjudged},
		{name: "a timeout after a late heartbeat", record: scene(unreached, event("n3", wholewire.Late, 12)), want: labproc.Unjudged},
		{name: "a timeout during a stall", record: scene(unreached, stall("n3", 12, 15)), want: labproc.Unjudged},
		{name: "a timeout before a stall", record: scene(unreached, stall("n3", 14, 15)), want: labproc.Failed},
		{name: "a timeout long after a stall", record: scene(unreached, stall("n3", 4, 5)), want: labproc.Failed},
		{name: "a stall has changed the view", record: scene(unreached, stall("n3", -1, 0), dropped), want: labproc.Unjudged},
		{name: "a stall has put off the gate", record: scene(unreached, stall("n3", 4, 7), event("n3", wholewire.Viewed, 7)), want: labproc.Unjudged},
		{name: "a call fails by itself", record: scene(call("user/1", 11, "no"), stall("n3", 10, 11)), want: labproc.Failed},
		{name: "a connection broke", record: scene(broken, stall("n3", 10, 11)), want: labproc.Unjudged},
		{name: "its host was dropped", record: scene(call("user/1", 11, "no"), stall("n3", 10, 11), dropped), want: labproc.Unjudged},
		{name: "short stalls add up", record: scene(unreached, shortStalls(time.Second)), want: labproc.Unjudged},
		{name: "short stalls far apart", record: scene(unreached, shortStalls(2*time.Second)), want: labproc.Failed},
		{name: "no harm after short stalls", record: scene(reached, shortStalls(2*time.Second)), want: labproc.Passed},
		{name: "no stall makes a kind reachable", record: scene(reached, stall("n3", 11, 12)), want: labproc.Passed},
		{name: "a member doesn't respond", record: scene(unreached), trouble: "Stuck.", want: labproc.Unjudged},
		{name: "the process gives up", record: scene(event("n1", wholewire.Aborted, 0)), trouble: "n1 ended.", exited: true, want: labproc.Unjudged},

		{name: "a part exits", record: scene(), trouble: "n1 ended.", exited: true, want: labproc.Failed},
		{name: "a crash after a stall", record: scene(stall("n3", 4, 5)), crash: "n1 crashed.", want: labproc.Failed},
		{
			name: "a busy loop causes stalls", record: scene(stall("n1", 4, 5), stuck("06_failover/a.go:1")), trouble: "Stuck.",
			want: labproc.Failed, wantPlace: "chapters/chapter4/06_failover/a.go:1",
		},
		{
			name: "Lookup waits for the hung part", record: scene(unreached, stuck("04_lookup/a.go:1"), stuck("15_lease/a.go:1")),
			want: labproc.Failed, wantPlace: "chapters/chapter4/15_lease/a.go:1",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.record.Crash = c.crash
			c.record.Trouble = c.trouble
			c.record.Exited = c.exited

			line := wholelab.JudgePart(wholelab.Kinds, c.record)
			assert.Equal(t, c.want, line.Outcome)
			assert.Equal(t, c.wantPlace, line.Place)
			if line.Outcome == labproc.Unjudged {
				assert.Regexp(t, `^not judged: .{10,38}$`, line.Summary)
			}
		})
	}
}

func TestJudgePart_JudgesWhatNoDelayExplains(t *testing.T) {
	const passed, failed, unjudged = labproc.Passed, labproc.Failed, labproc.Unjudged
	among := func(members ...string) func(int) string { return func(i int) string { return members[i%len(members)] } }
	before, moved := users(5, among("n2", "n3")), users(15, among("n2", "n2", "n1", "n1"))
	dropped := events{{Kind: wholewire.Viewed, Member: "n1", At: at(2), Epoch: 1}}
	resumed, end := event("n1", wholewire.Resumed, 17), event("n1", wholewire.Inspected, 20)
	successor := life("n2", watched, 0, 16)
	slowStart := slices.Concat(life("n1", watched, 0, 11), traced("n1", "eviction.Started", 13))
	interrupted := life("n1", watched, 0, 11)
	repeated := events{{Kind: wholewire.Answered, Member: "n2", At: at(18), Text: interrupted[1].Text}}

	for _, c := range []struct {
		name    string
		part    wholelab.Part
		reports []events
		want    labproc.Outcome
	}{
		{"users stayed", wholelab.Placement, []events{before, users(15, among("n2", "n3", "n1", "n1"))}, passed},
		{"users moved", wholelab.Placement, []events{before, moved}, failed},
		{"users moved, but so did the view", wholelab.Placement, []events{before, moved, dropped}, unjudged},

		{"a lookup met the start", wholelab.Lookup, []events{slowStart, traced("n1", "lookup.Serve", 12)}, passed},
		{"the lookups missed the start", wholelab.Lookup, []events{slowStart, traced("n1", "lookup.Serve", 14)}, unjudged},
		{"two actors at once", wholelab.Lookup, []events{life("n1", watched, 0, 11), life("n1", watched, 0, 13)}, failed},
		{"one actor after another", wholelab.Lookup, []events{life("n1", watched, 12, 11), life("n1", watched, 0, 13)}, unjudged},

		{"a zombie", wholelab.Lease, []events{life("n1", watched, 0, 5, 18), successor, resumed}, failed},
		{"prompt calls", wholelab.Lease, []events{resumed, optional("n1", wholewire.Calling, 17)}, passed},
		{"late calls", wholelab.Lease, []events{resumed, optional("n1", wholewire.Calling, 19)}, unjudged},
		{"a stalled zombie", wholelab.Lease, []events{resumed, optional("n1", wholewire.Calling, 17), stall("n1", 17, 19)}, unjudged},

		{"two late answers", wholelab.Failover, []events{life("n1", watched, 0, 5, 17, 18), successor}, failed},
		{"one late answer", wholelab.Failover, []events{life("n1", watched, 0, 5, 17), successor}, unjudged},
		{"both hosts served", wholelab.Failover, []events{life("n1", watched, 0, 5, 13), life("n2", "user/1", 0, 5, 11), successor}, passed},
		{"the new host was late", wholelab.Failover, []events{life("n1", watched, 0, 5, 13), life("n2", "user/1", 0, 5, 14), successor}, unjudged},

		{"the sweep had time", wholelab.Eviction, []events{life("n1", watched, 0, 9), end}, failed},
		{"the sweep had none", wholelab.Eviction, []events{life("n1", watched, 0, 9), stall("n1", 10, 19), end}, unjudged},
		{"a lease may have lapsed", wholelab.Eviction, []events{life("n1", watched, 12, 11)}, unjudged},
		{"a call met the stop", wholelab.Eviction, []events{life("n1", watched, 11, 9), call(watched, 11, "")}, passed},
		{"the calls missed the stop", wholelab.Eviction, []events{life("n1", watched, 11, 9), call(watched, 13, "")}, unjudged},

		{"handled twice", wholelab.Wiring, []events{interrupted, repeated}, failed},
		{"the call ended", wholelab.Wiring, []events{interrupted, optional("n2", wholewire.Calling, 11), optional("n2", wholewire.Called, 12)}, passed},
		{"the call may be retried", wholelab.Wiring, []events{interrupted, optional("n2", wholewire.Calling, 11)}, unjudged},
	} {
		line := wholelab.JudgePart(c.part, scene(append(c.reports, stall("n3", 11, 12))...))
		assert.Equal(t, c.want, line.Outcome, "%s: %s: %s", c.part, c.name, line.Summary)
		if c.want == unjudged {
			assert.Regexp(t, `^not judged: the machine held n[13] up for \d\.0 s$`, line.Summary)
		}
	}
}

func TestPath_HasEachFunctionOnce(t *testing.T) {
	chosen := traced("n1", "Owner", 11)
	chosen[0].Text = "chooses 127.0.0.1:2"
	r := scene(
		traced("n2", "Serve", 11), traced("n2", "Owner", 11), traced("n2", "Admit", 11), traced("n2", "Admit", 11),
		chosen, life("n2", watched, 0, 11),
	)
	r.Addresses = map[string]string{"n2": "127.0.0.1:2"}

	want := []wholelab.Step{
		{Member: "n1", Function: "Owner", Action: "chooses n2"}, {Member: "n2", Function: "Serve"}, {Member: "n2", Function: "Admit"},
	}
	assert.Equal(t, want, wholelab.Path(r))
}
