package wholelab_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/wholewire"
)

// live returns a cluster whose three members are in the view, after the given events in the order of their times.
func live(reports ...events) *wholelab.Live {
	l := wholelab.NewLive(at(0), map[string]string{"n1": "a:1", "n2": "a:2", "n3": "a:3"})
	for _, name := range wholelab.Members {
		note(l, viewed(name, 0, 3, "a:1 a:2 a:3"))
	}
	note(l, scene(reports...).Events)
	return l
}

func note(l *wholelab.Live, reports ...events) {
	for _, e := range slices.Concat(reports...) {
		l.Note(e)
	}
}

func viewed(member string, second, epoch int, addresses string) events {
	return events{{Kind: wholewire.Viewed, Member: member, At: at(second), Epoch: epoch, Text: addresses}}
}

func lastEntry(l *wholelab.Live) string { return l.Entries[len(l.Entries)-1].Text }

func TestLive_FollowsATakeover(t *testing.T) {
	first := life("n1", watched, 0, 6, 7)
	unknown := func(message string) events {
		result := call(watched, 8, "EOF")
		result[1].Unknown, result[1].Text = true, message
		return result
	}

	l := live(first, call(watched, 6, ""), event("n1", wholewire.Calling, 7))
	assert.Equal(t, "n1", l.Host)

	note(l, event("n1", wholewire.Killed, 8), event("n1", wholewire.Calling, 8), unknown(first.Last().Text))
	assert.Empty(t, l.Host)
	assert.Equal(t, wholelab.Row{Name: "n1", State: wholelab.Killed}, *l.Row("n1"))
	assert.Contains(t, lastEntry(l), "had seen")
	note(l, unknown("still in the mailbox"))
	assert.Contains(t, lastEntry(l), "never saw")

	note(l, event("n2", wholewire.Calling, 9), call(watched, 9, "no"), viewed("n2", 11, 4, "a:2 a:3"))
	want := wholelab.Row{Name: "n2", State: wholelab.Running, View: []string{"n2", "n3"}, Answered: 1, Waiting: 1, Unknown: 2, Failed: 1}
	assert.Equal(t, want, *l.Row("n2"))
	assert.Contains(t, lastEntry(l), "drops the silent n1")

	note(l, life("n3", watched, 0, 17))
	assert.Equal(t, "n3", l.Host)
	assert.Contains(t, lastEntry(l), "n3 takes over after 10.0 s")

	note(l, event("n1", wholewire.Launched, 18), viewed("n1", 18, 5, "a:1 a:2 a:3"))
	assert.Equal(t, wholelab.Running, l.Row("n1").State)
	assert.Contains(t, lastEntry(l), "n1 is back")
	assert.Equal(t, labproc.Passed, l.Safety.Outcome)
}

func TestLive_AStoppingZombieLeavesTheHostAlone(t *testing.T) {
	l := live(life("n1", watched, 20, 6), event("n1", wholewire.Paused, 7), life("n2", watched, 0, 16), event("n1", wholewire.Resumed, 19))
	assert.Equal(t, "n2", l.Host)
	assert.Equal(t, wholelab.Awake, l.Row("n1").State)
}

func TestLive_ReportsHarmForGood(t *testing.T) {
	var seconds []int
	for second := range 1000 { // so that the oldest answers are forgotten
		seconds = append(seconds, second)
	}
	old, young := life("n1", watched, 0, seconds...), life("n2", watched, 0, 998)
	later := life("n3", watched, 0, slices.Repeat([]int{1001}, 1000)...)

	assert.Equal(t, "user/123 was active twice", live(old, young, later).Safety.Summary)
	assert.Equal(t, labproc.Unjudged, live(old, young, stall("n1", 990, 998), later).Safety.Outcome)
	assert.Equal(t, "a message was handled twice", live(young, young[1:], later).Safety.Summary)
}
