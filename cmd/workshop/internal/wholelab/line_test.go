package wholelab_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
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

func TestJudgePart_BlamesNoCodeForTheMachine(t *testing.T) {
	reached, unreached := call("user/1", 11, ""), call("user/1", 11, "no")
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
		{name: "harm after a stall", record: scene(unreached, stall("n3", 4, 5)), want: labproc.Unjudged},
		{name: "harm after a late heartbeat", record: scene(unreached, event("n3", wholewire.Late, 5)), want: labproc.Unjudged},
		{name: "harm after a slow launch", record: scene(unreached, stall("n3", -1, 0)), want: labproc.Unjudged},
		{name: "short stalls add up", record: scene(unreached, shortStalls(time.Second)), want: labproc.Unjudged},
		{name: "short stalls far apart", record: scene(unreached, shortStalls(2*time.Second)), want: labproc.Failed},
		{name: "no harm after short stalls", record: scene(reached, shortStalls(2*time.Second)), want: labproc.Passed},
		{name: "an early stall may hide harm", record: scene(reached, stall("n3", 4, 5)), want: labproc.Unjudged},
		{name: "a stall may hide harm", record: scene(reached, stall("n3", 11, 12)), want: labproc.Unjudged},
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
		})
	}
}

func TestPath_HasEachFunctionOnce(t *testing.T) {
	traced := func(member, function, text string) events {
		return events{{Kind: wholewire.Traced, Member: member, At: at(11), Function: function, Text: text}}
	}
	r := scene(
		traced("n2", "Serve", ""), traced("n2", "Owner", ""), traced("n2", "Admit", ""), traced("n2", "Admit", ""),
		traced("n1", "Owner", "chooses 127.0.0.1:2"), life("n2", watched, 0, 11),
	)
	r.Addresses = map[string]string{"n2": "127.0.0.1:2"}

	want := []wholelab.Step{
		{Member: "n1", Function: "Owner", Action: "chooses n2"}, {Member: "n2", Function: "Serve"}, {Member: "n2", Function: "Admit"},
	}
	assert.Equal(t, want, wholelab.Path(r))
}
