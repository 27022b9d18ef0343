package wholelab_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/wholewire"
)

type events = wholelab.Events

func at(second int) time.Time { return time.Unix(int64(1e9+second), 0) }

// answers returns the answers of one activation.
func answers(member string, seconds ...int) (all events) {
	for i, second := range seconds {
		all = append(all, wholewire.Event{
			Kind: wholewire.Answered, Member: member, At: at(second), Activation: uint64(seconds[0]), Count: i + 1,
		})
	}
	return all
}

func stall(member string, from, to int) events {
	return events{{Kind: wholewire.Stalled, Member: member, At: at(to), Length: at(to).Sub(at(from))}}
}

// pause returns a record in which n1 is paused at 30 s, resumes at 40 s, and is reconnected at 44 s.
func pause(reports ...events) wholelab.Record {
	return wholelab.Record{
		Phases: []wholelab.Phase{{Name: wholelab.Pause, Target: "n1", Began: at(0)}},
		Events: append(slices.Concat(reports...), events{
			{Kind: wholewire.Paused, Member: "n1", At: at(30)},
			{Kind: wholewire.Resumed, Member: "n1", At: at(40)},
			{Kind: wholewire.Reconnected, Member: "n1", At: at(44)},
		}...),
	}
}

func start(reports ...events) wholelab.Record {
	return wholelab.Record{Phases: []wholelab.Phase{{Name: wholelab.Start, Began: at(0)}}, Events: slices.Concat(reports...)}
}

func TestJudge(t *testing.T) {
	const notJudged = "not judged"
	leased := answers("n1", 28, 29)
	zombie := answers("n1", 28, 29, 41, 43)
	heir := answers("n2", 37, 39, 41, 43, 44)

	for _, c := range []struct {
		name           string
		record         wholelab.Record
		crash, trouble string
		want           string
		wantZombie     bool
	}{
		{name: "a lease", record: pause(leased, heir), want: wholelab.Once},
		{name: "the actor moves back", record: pause(leased, heir, answers("n1", 48, 49)), want: wholelab.Once},
		{name: "reports arrive out of order", record: pause(heir, leased), want: wholelab.Once},
		{name: "a call under way ends in the pause", record: pause(answers("n1", 29, 31), heir), want: wholelab.Once},
		{name: "a coarse clock", record: start(answers("n1", 1, 2), answers("n2", 2, 3)), want: wholelab.Once},
		{name: "a harmless stall", record: pause(leased, heir, stall("n1", 31, 39)), want: wholelab.Once},

		{name: "a zombie", record: pause(zombie, heir), want: wholelab.Twice, wantZombie: true},
		{name: "a zombie starts again", record: pause(leased, heir, answers("n1", 41, 42)), want: wholelab.Twice, wantZombie: true},
		{name: "a zombie's short stall", record: pause(zombie, heir, stall("n1", 35, 37)), want: wholelab.Twice, wantZombie: true},
		{name: "a stall long before", record: pause(zombie, heir, stall("n1", 1, 20)), want: wholelab.Twice, wantZombie: true},
		{name: "a stall afterward", record: pause(zombie, heir, stall("n1", 45, 60)), want: wholelab.Twice, wantZombie: true},
		{name: "a bystander's stall", record: pause(zombie, heir, stall("n3", 20, 44)), want: wholelab.Twice, wantZombie: true},
		{name: "a zombie never rejoins", record: pause(zombie, heir), trouble: "Stuck.", want: wholelab.Twice, wantZombie: true},
		{name: "no wait after rejoining", record: pause(leased, answers("n2", 37, 46), answers("n1", 45)), want: wholelab.Twice},
		{name: "no routing", record: start(answers("n1", 1, 3), answers("n2", 2, 4)), want: wholelab.Twice},
		{name: "twice on one member", record: start(answers("n1", 1, 3), answers("n1", 2)), want: wholelab.Twice},

		{
			name: "a stall between the check and the answer", want: notJudged,
			record: start(answers("n1", 1, 12), stall("n1", 2, 12), answers("n2", 9, 13)),
		},
		{
			name: "a stall before the first answer", want: notJudged,
			record: start(answers("n1", 12), stall("n1", 2, 12), answers("n2", 9, 30)),
		},
		{
			name: "stalls add up", want: notJudged,
			record: start(answers("n1", 1, 12), stall("n1", 2, 4), stall("n1", 5, 7), answers("n2", 9)),
		},
		{name: "no time to be a zombie", record: pause(leased, heir, stall("n1", 40, 43)), want: notJudged},
		{name: "the wrong member was paused", record: pause(answers("n1", 20), answers("n2", 29)), want: notJudged},
		{name: "silence", record: start(), trouble: "Stuck.", want: notJudged},

		{name: "a panic", record: pause(zombie, heir), crash: "n1 crashed.", want: wholelab.Crashed},
		{name: "a stub", record: start(events{{Kind: wholewire.Unwritten}}), trouble: "n1 ended.", want: wholelab.Unwritten},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.record.Crash = c.crash
			c.record.Trouble = c.trouble

			v := wholelab.Judge(c.record)
			assert.Equal(t, c.want, v.Summary)
			assert.Equal(t, c.want == wholelab.Once, v.Outcome.Passes())
			assert.Equal(t, c.wantZombie, v.IsZombie)
			assert.Equal(t, c.want != wholelab.Once, v.Detail != "", "has a reason")
			assert.Equal(t, c.want == wholelab.Twice, len(v.Old) > 0 && len(v.Young) > 0, "has both hosts' answers")
		})
	}
}

func TestJudge_FailsAMemberThatExits(t *testing.T) {
	r := start()
	r.Trouble, r.Exited = "n1 ended early.", true
	assert.Equal(t, labproc.Failed, wholelab.Judge(r).Outcome)

	r.Events = events{{Kind: wholewire.Aborted}}
	assert.Equal(t, labproc.Unjudged, wholelab.Judge(r).Outcome, "the lab's own code gave up")
}

func TestChart_FitsHoweverLongTheRun(t *testing.T) {
	for _, seconds := range []int{-5, 1, 63, 64, 3600, 100_000} {
		lines := wholelab.Chart(start(answers("n1", 0, seconds)))
		assert.Contains(t, lines[0], "#")
		for _, line := range lines {
			assert.LessOrEqual(t, len(line), 77, "after %d s: %s", seconds, line)
		}
	}
}
