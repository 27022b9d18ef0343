package model_test

import (
	"fmt"
	"slices"
	"strings"
)

// A history is what happens to one identity. It is written as its options, its fault and its
// messages, as in
//
//	keep+batch+dedupe down@1 key:mark,reply posted:mark,save,mark,fail
//
// The messages are called a, b and c. They arrive in that order, while the first is being handled.
type history struct {
	options
	fault    fault
	save     int // the save that a store fault affects, starting at 1
	messages []*message
}

const maxMessages = 3

// options is a set of kind options.
type options struct {
	journal, batch, dedupe, pure bool
	inMap                        bool // the marks are in a state.Map, which a journal can't have
}

// allOptions lists every combination.
var allOptions = func() (all []options) {
	for i := range 16 {
		all = append(all, options{i&1 != 0, i&2 != 0, i&4 != 0, i&8 != 0, false})
	}
	for i := range 8 {
		all = append(all, options{batch: i&1 != 0, dedupe: i&2 != 0, pure: i&4 != 0, inMap: true})
	}
	return all
}()

func (o options) String() string {
	text := "keep"
	if o.journal {
		text = "journal"
	} else if o.inMap {
		text = "map"
	}
	for i, set := range []bool{o.batch, o.dedupe, o.pure} {
		if set {
			text += []string{"+batch", "+dedupe", "+pure"}[i] // pure is NoSideEffects
		}
	}
	return text
}

// A fault is what goes wrong around the handlers. "Late" is a point of the timeline in run_test.go.
type fault string

const (
	healthy     fault = "healthy"
	hiccup      fault = "hiccup"      // a save is applied and reports an error, and its retry succeeds
	down        fault = "down"        // a save fails without effect, for as long as that of a request is retried
	unconfirmed fault = "unconfirmed" // a save is applied, but each attempt in that time reports an error
	takeover    fault = "takeover"    // a save fails with ErrStale
	crash       fault = "crash"       // the member is killed before the late steps
	lostReply   fault = "lost"        // the answers before the late steps are lost, and the connection breaks
)

// A message is written as its arrival and its handler's script.
type message struct {
	text    string
	arrival arrival
	steps   []step // one or two
	times   int    // how often a failing step fails before it replies instead
}

type arrival string

const (
	request  arrival = "request" // has a generated key if the kind deduplicates
	ownKey   arrival = "key"     // is repeated afterward, before and after a deactivation
	twice    arrival = "twice"   // is like ownKey, but two callers send it at once
	oneWay   arrival = "oneway"
	posted   arrival = "posted"
	posted2  arrival = "posted2" // comes from another sender
	reminder arrival = "reminder"
)

func (a arrival) isRequest() bool { return a == request || a.hasOwnKey() }
func (a arrival) hasOwnKey() bool { return a == ownKey || a == twice }
func (a arrival) isHeld() bool    { return a == oneWay || a == reminder }
func (a arrival) isPosted() bool  { return a == posted || a == posted2 }

// A step is part of a script. It has up to one word of each of these groups, in this order.
type step struct{ call, change, end, link word }

type word string

// Calls.
const (
	charge        word = "charge"        // calls a kind that deduplicates
	notify        word = "notify"        // calls a kind that doesn't
	timeout       word = "timeout"       // makes an idempotent call that times out
	chargeTimeout word = "chargetimeout" // is like charge, but times out
	notifyTimeout word = "notifytimeout" // is like notify, but times out
	slow          word = "slow"          // takes long
	callBack      word = "callback"      // calls an actor that is waiting for the earlier messages' answers
)

// Changes. The state is a string of marks. The last step of message a has the mark "a", and a step
// before it has "A".
const (
	mark     word = "mark"     // appends the step's mark
	post     word = "post"     // posts the mark, and sets a reminder with that name
	markPost word = "markpost" // does both
	undo     word = "undo"     // removes the previous message's mark, if it is there
	readOnly word = "readonly" // calls state.ReadOnly
)

// Ends.
const (
	reply     word = "reply"     // replies with a copy of the state
	alias     word = "alias"     // replies with the state itself
	fail      word = "fail"      // responds with an error
	final     word = "final"     // responds with a state.Final error
	reject    word = "reject"    // responds with its own rejection
	busy      word = "busy"      // is like reject, but asks for a retry after the caller's deadline
	passOn    word = "passon"    // responds with the rejection of a call that it made
	panics    word = "panic"     // panics
	nan       word = "nan"       // makes a change that can't be encoded, and replies
	badPost   word = "badpost"   // posts a message that can't be encoded, or uses an unreadable entry of its map, and replies
	poison    word = "poison"    // appends the mark "!", which the store refuses, and replies
	forward   word = "forward"   // forwards the message to an actor that replies late
	bounce    word = "bounce"    // forwards the message to an actor that rejects it late
	goroutine word = "goroutine" // replies late, from another goroutine
	park      word = "park"      // saves the sender; the last step of the next message replies, or else a late timer
)

// Links, which lead from the first step to the second.
const (
	save  word = "save"  // calls state.Save, and ignores its result
	soon  word = "soon"  // starts a continuation that is ready immediately
	late  word = "late"  // starts a continuation that is ready late
	stash word = "stash" // stashes the message until late; only the first run has this step
)

// stubborn, at the start of a script, makes it fail more often than a posted message is attempted.
// Other scripts fail once.
const stubborn word = "stubborn"

func (w word) in(words ...word) bool { return slices.Contains(words, w) }

// endAfter returns how step s of m ends, if it has ended n times before.
func (m *message) endAfter(s, n int) word {
	end := m.steps[s].end
	if n >= m.times && end.in(fail, final, reject, busy, passOn, panics, nan, badPost, poison, bounce) {
		return reply
	}
	return end
}

// has reports whether m's script contains any of the words.
func (m *message) has(words ...word) bool {
	return slices.ContainsFunc(m.steps, func(s step) bool {
		return s.call.in(words...) || s.change.in(words...) || s.end.in(words...) || s.link.in(words...)
	})
}

// changeOf returns the change that step s of message i makes to the state: a mark to append, a minus
// sign and a mark to remove, or "". The second result is the mark to post, or "".
func (h *history) changeOf(i, s int) (edit, posts string) {
	steps, own := h.messages[i].steps, string(rune('a'+i))
	if s < len(steps)-1 {
		own = strings.ToUpper(own)
	}
	switch steps[s].change {
	case mark:
		return own, ""
	case post:
		return "", own
	case markPost:
		return own, own
	case undo:
		return "-" + string(rune('a'+max(i-1, 0))), ""
	}
	return "", ""
}

func (h *history) String() string {
	text := fmt.Sprint(h.options, " ", h.fault)
	if h.save > 0 {
		text += fmt.Sprint("@", h.save)
	}
	for _, m := range h.messages {
		text += " " + m.text
	}
	return text
}

// parseHistory is the inverse of history.String. It panics if the text is invalid.
func parseHistory(text string) *history {
	fields := strings.Fields(text)
	name, nth, _ := strings.Cut(fields[1], "@")
	h := &history{fault: fault(name)}
	h.options = allOptions[slices.IndexFunc(allOptions, func(o options) bool { return o.String() == fields[0] })]
	_, _ = fmt.Sscan(nth, &h.save) // only store faults have a number
	for _, m := range fields[2:] {
		h.messages = append(h.messages, parseMessage(m))
	}
	return h
}

func parseMessage(text string) *message {
	how, script, _ := strings.Cut(text, ":")
	m := &message{text: text, arrival: arrival(how), steps: make([]step, 1), times: 1}
	for part := range strings.SplitSeq(script, ",") {
		switch w, s := word(part), &m.steps[len(m.steps)-1]; w {
		case stubborn:
			m.times = maxAttempts + 2
		case charge, notify, timeout, chargeTimeout, notifyTimeout, slow, callBack:
			s.call = w
		case mark, post, markPost, undo, readOnly:
			s.change = w
		case reply, alias, fail, final, reject, busy, passOn, panics, nan, badPost, poison, forward, bounce, goroutine, park:
			s.end = w
		case save, soon, late, stash:
			s.link = w
			m.steps = append(m.steps, step{})
		default:
			panic(fmt.Sprintf("unknown word %q in %q", w, text))
		}
	}
	return m
}
