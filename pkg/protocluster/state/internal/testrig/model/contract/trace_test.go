package contract_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// A trace is what was observed while a history ran. The invariants read nothing else.
type trace struct {
	history
	runs      []*run     // in the order in which they began
	requests  []*request // in the order in which they were answered
	snapshots []snapshot // one after each transaction
	sights    []sight
	arranged  map[int]moment // when each call was posted or scheduled
	parked    map[int]bool   // by call
	visits    []string       // the tags of the runs whose direct calls took effect

	attempts     []*attempt // at posted and scheduled calls, in the order in which they began
	labAttempts  []*attempt // those of all histories in the lab that have this kind, in the same order
	start        time.Time  // when call a is made
	faultAt, end time.Time
}

// A moment orders the observations of a trace. The first is 1.
type moment int

// An operation is what may take effect only once.
type operation struct {
	call      int
	principal string
	period    int // counts the occurrences of a schedule, or the lifetimes of a key
}

// An attempt is one entry into the method. It begins earlier than its run if it awaits, and may then have none.
type attempt struct {
	operation
	kind       kind
	began      moment
	at, ended  time.Time // ended is zero if the continuation was never called
	id         string    // from state.MessageID
	due        time.Time // from state.ScheduledFor
	failingFor time.Duration
	canceled   bool // the work of its Await was cut short
}

func (a *attempt) String() string {
	return fmt.Sprintf("the attempt at %s at %s", callName(a.call), clock(a.at))
}

func clock(t time.Time) string { return t.UTC().Format("Jan 2 15:04:05.000") }

// A run is one execution of a handler.
type run struct {
	operation
	tag     string // "b2" for the second run of call b
	request string // the ID of the request that started it, if any
	at      time.Time
	began   moment
	saved   moment // of the first snapshot that has its tag anywhere; zero if none has

	saw       []string // the tags in the state when it began
	wrote     []part
	erases    bool
	duplicate bool   // it added another identity's unique key
	peerReply string // the reply to its direct call
	succeeded bool   // neither it nor its filter returned an error or panicked
	guilty    bool   // it failed of its own accord
	final     bool   // it failed, and it or its filter ruled out a retry
	kills     bool   // it crashed its member
	sets      string // the key of the timetable that it gave to the schedule of call a, or canceled
}

func (r *run) isSaved() bool            { return r.saved != 0 }
func (r *run) isSavedBy(at moment) bool { return r.isSaved() && r.saved <= at }
func (r *run) String() string           { return r.tag }

// A request is one use of a client, including the cluster's own retries.
type request struct {
	operation
	answer
	id             string
	sent, answered moment
	calm           bool // it was sent after the fault had ended
}

type answer struct {
	class class
	text  string
}

type class string

const (
	replied      class = "reply"          // the text is the tag of a run
	replaced     class = "filter's reply" // in place of an error
	failed       class = "error"          // from the handler, or from a filter after it
	refused      class = "refusal"        // from a filter, before the handler
	unknown      class = "unknown outcome"
	libraryError class = "library's error" // including its reports of a panic and a duplicate key
)

func classify(reply string, err error) answer {
	switch {
	case reply == replacement:
		return answer{class: replaced}
	case err == nil:
		return answer{replied, reply}
	case errors.Is(err, actor.ErrUnknownOutcome):
		return answer{unknown, err.Error()}
	case strings.Contains(err.Error(), refusal):
		return answer{class: refused}
	}
	if _, origin, ok := strings.Cut(err.Error(), ownError); ok {
		return answer{failed, origin}
	}
	return answer{libraryError, err.Error()}
}

func (a answer) isApplications() bool {
	return a.class == replied || a.class == replaced || a.class == failed
}

func (q *request) String() string {
	return fmt.Sprintf("request %s (call %s by %s), with %s %q", q.id, callName(q.call), q.principal, q.class, q.text)
}

// A snapshot lists the tags in each part of an identity's stored data.
type snapshot struct {
	at   moment
	tags map[part][]string
}

type part string

const (
	inState     part = "state"
	inEvents    part = "events"
	inIndex     part = "index"
	inSchedules part = "schedules"
	inInbox     part = "inbox"  // posted to itself
	inOutbox    part = "outbox" // posted to its peer
	inReplies   part = "replies"
)

// A sight is the tags that a stream or a query has shown.
type sight struct {
	at   moment
	by   string
	tags []string
}

func (t *trace) runsWhere(matches func(r *run) bool) []*run {
	return slices.DeleteFunc(slices.Clone(t.runs), func(r *run) bool { return !matches(r) })
}

// tagged returns the run with the given tag, or an empty one.
func (t *trace) tagged(tag string) *run {
	if runs := t.runsWhere(func(r *run) bool { return r.tag == tag }); len(runs) > 0 {
		return runs[0]
	}
	return new(run)
}

// effects returns the successful runs of op that were saved.
func (t *trace) effects(op operation) []*run {
	return t.runsWhere(func(r *run) bool { return r.operation == op && r.succeeded && r.isSaved() })
}

// isSettled reports whether op has taken effect, had nothing to save, or failed finally.
func (t *trace) isSettled(op operation) bool {
	return slices.ContainsFunc(t.runsWhere(func(r *run) bool { return r.operation == op }), func(r *run) bool {
		onlyRead := r.succeeded && len(r.wrote) == 0
		return r.isSaved() || onlyRead || r.final
	})
}

// theEnd follows all other moments.
const theEnd moment = 1 << 30

// isErased reports whether a run that began after one moment had erased the identity by another.
func (t *trace) isErased(after, by moment) bool {
	return slices.ContainsFunc(t.runs, func(r *run) bool { return r.erases && r.began > after && r.isSavedBy(by) })
}

// timeline lists the observations in order.
func (t *trace) timeline() string {
	var lines []string
	add := func(at moment, format string, args ...any) {
		lines = append(lines, fmt.Sprintf("%5d ", at)+fmt.Sprintf(format, args...))
	}
	for _, r := range t.runs {
		add(r.began, "run %v at %s sees %v; request=%s succeeded=%t", r, clock(r.at), r.saw, r.request, r.succeeded)
	}
	for _, a := range t.attempts {
		add(a.began, "%v has the ID %s and is for %s", a, a.id, clock(a.due))
	}
	for _, q := range t.requests {
		add(q.answered, "%v", q)
	}
	for _, s := range t.snapshots {
		add(s.at, "the store has %v", s.tags)
	}
	for _, s := range t.sights {
		add(s.at, "a %s sees %v", s.by, s.tags)
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}
