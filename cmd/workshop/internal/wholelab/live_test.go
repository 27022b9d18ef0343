package wholelab_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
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

// deposit makes Ada's next attempt through caller.
func deposit(t *testing.T, l *wholelab.Live, caller string) wholewire.Command {
	t.Helper()
	c, ok := l.Deposit(caller)
	require.True(t, ok)
	return c
}

func reply(member string, to wholewire.Command, e wholewire.Event) events {
	e.Kind, e.Member, e.Request = wholewire.Replied, member, to.Request
	return events{e}
}

func accepted(member string, c wholewire.Command) events {
	return events{{Kind: wholewire.Deposited, Member: member, Text: c.DepositID}}
}

func reload(l *wholelab.Live, balance int64) {
	note(l, reply("n2", l.Reload(), wholewire.Event{Balance: balance}))
}

func TestLive_FollowsATakeover(t *testing.T) {
	unknown := wholewire.Event{Error: "EOF", Unknown: true}
	l := live(life("n1", wholewire.Wallet, 0, 6, 7))
	assert.Equal(t, "n1", l.Host)

	saved, queued, own := deposit(t, l, "n2"), deposit(t, l, "n2"), deposit(t, l, "n1")
	note(l, event("n1", wholewire.Killed, 8), accepted("n1", saved), reply("n2", saved, unknown))
	assert.Empty(t, l.Host)
	assert.Equal(t, wholelab.Row{Name: "n1", State: wholelab.Killed}, *l.Row("n1"))
	assert.Contains(t, lastEntry(l), "d1 has an unknown outcome")

	reload(l, 10)
	assert.Equal(t, wallet.Money{}, l.Money, "a saved deposit may await its acknowledgment")

	note(l, reply("n2", queued, wholewire.Event{Error: "no"}), viewed("n2", 11, 4, "a:2 a:3"))
	retries := []wholewire.Command{deposit(t, l, "n2"), deposit(t, l, "n2"), deposit(t, l, "n2")}
	for i, first := range []wholewire.Command{saved, queued, own} {
		assert.Equal(t, first.DepositID, retries[i].DepositID)
		assert.NotEqual(t, first.Request, retries[i].Request)
	}
	want := wholelab.Row{Name: "n2", State: wholelab.Running, View: []string{"n2", "n3"}, Waiting: 3, Unknown: 1, Failed: 1}
	assert.Equal(t, want, *l.Row("n2"))
	assert.Contains(t, lastEntry(l), "drops the silent n1")

	note(l, life("n3", wholewire.Wallet, 0, 17))
	assert.Equal(t, "n3", l.Host)
	assert.Contains(t, lastEntry(l), "n3 takes over after 10.0 s")

	for i, story := range []string{"had saved d1 before its retry", "got d2 only from its retry"} {
		note(l, accepted("n3", retries[i]), reply("n2", retries[i], wholewire.Event{}))
		reload(l, int64(10*(i+1)))
		assert.Contains(t, lastEntry(l), story)
	}
	assert.Equal(t, "0 of $20 lost, and nothing doubled", wholelab.MoneyLine(l.Money).Summary)

	note(l, event("n1", wholewire.Launched, 18), viewed("n1", 18, 5, "a:1 a:2 a:3"))
	assert.Equal(t, wholelab.Running, l.Row("n1").State)
	assert.Contains(t, lastEntry(l), "n1 is back")
	assert.Equal(t, labproc.Passed, l.Safety.Outcome)
}

// No deposit reaches the last member before it is killed, nor a host that has just lost the wallet.
func TestLive_MentionsASaveOnlyIfTheKillInterruptsOne(t *testing.T) {
	l := live()
	answered, interrupted := deposit(t, l, "n3"), deposit(t, l, "n3")
	note(l, accepted("n1", answered), reply("n3", answered, wholewire.Event{}), event("n1", wholewire.Killed, 1))
	assert.Contains(t, lastEntry(l), "You kill n1.")

	note(l, accepted("n2", interrupted), event("n2", wholewire.Killed, 2))
	assert.Contains(t, lastEntry(l), "You kill n2 after a save")
}

func TestLive_CountsLostAndDoubledDollarsForGood(t *testing.T) {
	l := live()
	early := l.Reload()
	note(l, reply("n1", deposit(t, l, "n1"), wholewire.Event{}), reply("n2", early, wholewire.Event{}))
	note(l, reply("n2", l.Reload(), wholewire.Event{Error: "no"}))
	assert.Equal(t, wallet.Money{}, l.Money, "neither a slow reload nor a failed one is a loss")

	for _, balance := range []int64{0, 30, 10} {
		reload(l, balance)
	}
	assert.Equal(t, labproc.Line{Outcome: labproc.Failed, Summary: "$10 of $10 lost, and $20 doubled"}, wholelab.MoneyLine(l.Money))
}

// The lesson of Wallet promises that at most 50 other deposits come between a deposit and its retry.
func TestLive_WaitsForAnOldDeposit(t *testing.T) {
	l := live()
	oldest := deposit(t, l, "n1")
	others := 0
	for c, ok := l.Deposit("n2"); ok; c, ok = l.Deposit("n2") {
		note(l, reply("n2", c, wholewire.Event{}))
		others++
		require.Less(t, others, 25)
	}

	note(l, reply("n1", oldest, wholewire.Event{}))
	deposit(t, l, "n2")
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
