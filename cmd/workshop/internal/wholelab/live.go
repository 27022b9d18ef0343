package wholelab

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/internal/wholewire"
)

// An Action is what the learner does to the live cluster.
type Action string

// The actions.
const (
	KillHost  Action = "kill"       // kill the host of the wallet, in the middle of a message
	PauseHost Action = "pause"      // pause it until BringBack
	BringBack Action = "bring back" // restart the killed members, and wake the paused ones
)

// A State is the condition of a member of the live cluster, in the words that the learner sees.
type State string

// The states.
const (
	Starting State = "starting"
	Running  State = "running"
	Killed   State = "killed"
	Paused   State = "paused"
	Awake    State = "awake, old view" // it has been paused, and has sent no heartbeat since
)

// LateHeartbeat is how long a member of the live cluster stays [Awake].
const LateHeartbeat = 2 * time.Second

const (
	keptEntries = 20  // more than a screen shows
	keptEvents  = 600 // several minutes of answers
)

// A Board is what the learner sees of the live cluster.
type Board struct {
	Rows    []Row        // in the order of [Members]
	Host    string       // the member that answers for the wallet, or "" during a takeover
	Safety  labproc.Line // it never passes again after harm, even if a delay explains that
	Entries []Entry      // the latest, in the order in which they happened

	Balance int64        // that a new activation has last found in Consul
	Money   wallet.Money // as of that moment
}

// A Row describes a member, and counts the calls that it has made to the wallet.
type Row struct {
	Name  string
	State State
	View  []string // the members in its latest view

	Answered, Waiting, Unknown, Failed int
}

// An Entry tells of one thing that has happened.
type Entry struct {
	At   time.Duration // since the cluster started
	Text string
}

// A Live keeps the [Board] of the live cluster up to date.
type Live struct {
	Board

	began    time.Time
	ledger   ledger
	record   Record          // has the addresses, and the recent answers and delays
	view     wholewire.Event // the report of the newest view
	answer   wholewire.Event // the latest answer
	isActive bool            // the activation that gave that answer still exists
}

// NewLive returns the state of a cluster that is about to start. Its members have the given addresses, by name.
func NewLive(began time.Time, addresses map[string]string) *Live {
	l := &Live{began: began, record: Record{Addresses: addresses}, ledger: ledger{reloads: map[int]int64{}}}
	l.Safety = success("one host at a time, and no message was handled twice").Line
	for _, name := range Members {
		l.Rows = append(l.Rows, Row{Name: name, State: Starting})
	}
	l.Tell(began, "Three members start. Their gates wait for %.0f s, because a new member can't know who was the host before.",
		gateWait.Seconds())
	return l
}

// Row returns the row of the named member.
func (l *Live) Row(name string) *Row { return &l.Rows[slices.Index(Members, name)] }

// Tell adds an entry, unless it repeats the previous one.
func (l *Live) Tell(at time.Time, format string, args ...any) {
	entry := Entry{At: at.Sub(l.began), Text: fmt.Sprintf(format, args...)}
	if len(l.Entries) == 0 || l.Entries[len(l.Entries)-1].Text != entry.Text {
		l.Entries = append(l.Entries[max(0, len(l.Entries)-keptEntries):], entry)
	}
}

// Note updates the board after a member's event.
func (l *Live) Note(e wholewire.Event) {
	l.checkSafety(e)
	if e.Kind == wholewire.Deposited { // counts even if the member has been killed since
		l.ledger.noteAccepted(e.Text)
	}
	row := l.Row(e.Member)
	if row.State == Killed && e.Kind != wholewire.Launched {
		return // the event was on its way
	}

	switch e.Kind {
	case wholewire.Replied:
		l.noteReply(row, e)
	case wholewire.Answered:
		l.noteAnswer(row, e)
	case wholewire.Viewed:
		l.noteView(row, e)
	case wholewire.Stopping:
		l.isActive = l.isActive && e.Activation != l.answer.Activation
		l.Tell(e.At, "%s stops its %s, because admit no longer agrees.", e.Member, e.ID)
	default:
		l.noteFault(row, e)
	}

	l.Host = ""
	if l.isActive && l.Row(l.answer.Member).State == Running {
		l.Host = l.answer.Member
	}
}

func (l *Live) noteAnswer(row *Row, e wholewire.Event) {
	previous := l.answer
	l.answer, l.isActive = e, true
	gap := e.At.Sub(previous.At).Seconds()
	switch {
	case e.Count > 1:
	case previous.Member == "":
		l.Tell(e.At, "%s starts %s, and answers the waiting calls.", row.Name, e.ID)
	default:
		l.Tell(e.At, "%s takes over after %.1f s, and answers the waiting calls.", row.Name, gap)
	}
}

func (l *Live) noteView(row *Row, e wholewire.Event) {
	names := func(view wholewire.Event) []string {
		return slices.Sorted(strings.FieldsSeq(l.record.withNames(view.Text)))
	}
	row.View = names(e)
	if row.State == Starting {
		row.State = Running
	}
	if e.Epoch <= l.view.Epoch {
		return
	}

	before := names(l.view)
	l.view = e
	for _, name := range Members {
		was, is := slices.Contains(before, name), slices.Contains(row.View, name)
		switch {
		case was && !is:
			l.Tell(e.At, "The registry drops the silent %s. Its lease may still be valid, "+
				"so the gate of the next host waits for %.0f s.",
				name, gateWait.Seconds())
		case is && !was && l.answer.Member != "":
			l.Tell(e.At, "%s is back in the view. Placement returns its actors to it, once its gate admits them.", name)
		}
	}
}

func (l *Live) noteFault(row *Row, e wholewire.Event) {
	switch e.Kind {
	case wholewire.Killed:
		row.State, row.View, row.Waiting = Killed, nil, 0 // its calls have died with it
		l.ledger.abandon(e.Member)
		l.isActive = l.isActive && e.Member != l.answer.Member

		moment := ""
		if l.ledger.awaitsReplyToSave() {
			moment = " after a save, but before the reply"
		}
		l.Tell(e.At, "You kill %s%s. New calls are not delivered, so Wiring keeps retrying them.", e.Member, moment)
	case wholewire.Launched:
		row.State = Starting
		l.Tell(e.At, "You restart %s. It remembers nothing, so its gate waits for %.0f s.", e.Member, gateWait.Seconds())
	case wholewire.Paused:
		row.State = Paused
		l.Tell(e.At, "You pause %s. To the others, it looks as if it had crashed.", e.Member)
	case wholewire.Resumed:
		row.State = Awake
		l.Tell(e.At, "You wake %s. It keeps its old view for %.0f s, so only its lease prevents a zombie.",
			e.Member, LateHeartbeat.Seconds())
	case wholewire.Reconnected:
		row.State = Running
	default:
	}
}

// checkSafety looks for harm after each answer, as the scenes do.
func (l *Live) checkSafety(e wholewire.Event) {
	if e.Kind != wholewire.Answered && e.Kind != wholewire.Stalled {
		return
	}
	l.record.Events = append(l.record.Events, e)
	events := l.record.Events
	if len(events) > keptEvents {
		// The first answer of an activation gives its age, so it stays for as long as one of the others does.
		recent := events[keptEvents/2:]
		isNeeded := func(first wholewire.Event) bool { return len(recent.answersOf(first.Activation)) > 0 }
		l.record.Events = slices.Concat(events[:keptEvents/2].FirstAnswers().Where(isNeeded), recent)
	}

	if unsafe, found := findUnsafe(events); found && (l.Safety.Outcome.Passes() || unsafe.isCertain) {
		l.Safety = unsafe.judge(events)
	}
}
