package model_test

import (
	"fmt"
	"slices"
	"strings"
)

// An event is an entry in a schedule. A schedule is the order in which things happened in a real
// run, which the contract leaves open.
type event struct {
	what          happening
	message, step int
	run           int // counts the runs of the message's handler, starting at 1
}

type happening string

const (
	stepEnds    happening = "step"
	waitEnds    happening = "waited"   // a slow step has waited, and notes which callers have their answer
	lateAnswer  happening = "answer"   // a request is answered from outside its own steps
	saveFails   happening = "failure"  // the first attempt of the save that the fault affects
	saveStalls  happening = "stall"    // likewise, if the save is retried until the fault has ended
	saveRefused happening = "refusal"  // the store refuses a change that contains poison
	stops       happening = "stop"     // the activation stops or restarts
	crashes     happening = "crash"    // the member is killed
	reconnects  happening = "reset"    // the connection that lost the answers breaks
	repeats     happening = "repeat"   // all is quiet, and callers repeat their own keys
	inspects    happening = "inspect"  // all is quiet, and a request reads the state and stops the activation
	reusesKeys  happening = "reusekey" // callers use their own keys for another message
)

func (e event) String() string {
	switch e.what {
	case stepEnds:
		return fmt.Sprintf("%c%d", 'a'+e.message, e.step+1)
	case lateAnswer:
		return fmt.Sprintf("answer-%c", 'a'+e.message)
	}
	return string(e.what)
}

// An answer is what a caller receives.
type answer string

const (
	ordinaryError answer = "error"
	panicError    answer = "PanicError"
	refused       answer = "ErrRefused"
	unknown       answer = "ErrUnknownOutcome"
	notDelivered  answer = "ErrNotDelivered"
	keyReused     answer = "ErrKeyReused"
	rejected      answer = "rejected" // the cluster retries it
	lateReply     answer = "(late)"
	freshReply    answer = "(fresh)" // to another message with a key that is not in use
)

// replyOf returns the reply that consists of a state.
func replyOf(marks string) answer { return answer("(" + marks + ")") }

// isPlain reports whether a is a reply or an ordinary error.
func (a answer) isPlain() bool { return a == ordinaryError || strings.HasPrefix(string(a), "(") }

// An outcome is all that is compared between a real run and the model.
type outcome struct {
	violation string // a handler ran that must not, or the reverse
	saw       string // the state at the start of each step and inspection; after a wait, the answered messages
	events    string // the journal
	posts     string // the marks that were posted, in order
	reminders string // the marks that have a reminder
	results   [maxMessages]result
}

// A result is the part of an outcome that concerns one message.
type result struct {
	told     string // the answers to its callers, then to its repeats
	forwards int    // copies that reached the other actor
	charges  int    // nested calls that the deduplicating kind executed
	attempts int    // failed attempts that the outbox recorded, unless it is parked
	parked   bool
	left     bool // it is still in the outbox, or still a reminder
}

// joinAnswers returns the told field of a result. The two callers of twice are interchangeable.
func joinAnswers(a arrival, answers []answer) string {
	if a == twice {
		slices.Sort(answers[:2])
	}
	var text strings.Builder
	for _, a := range answers {
		text.WriteString(" " + string(a))
	}
	return text.String()
}

func (o outcome) String() string {
	if o.violation != "" {
		return o.violation
	}
	text := "saw" + o.saw + unlessZero("; events", o.events) + unlessZero("; posts", o.posts) + unlessZero("; reminders", o.reminders)
	for i, r := range o.results {
		if r != (result{}) {
			text += fmt.Sprintf("; %c:%s", 'a'+i, r.told) + unlessZero(" forwards", r.forwards) + unlessZero(" charges", r.charges) +
				unlessZero(" attempts", r.attempts) + unlessZero(" left", r.left) + unlessZero(" parked", r.parked)
		}
	}
	return text
}

func unlessZero[T comparable](label string, v T) string {
	if v == *new(T) {
		return ""
	}
	return fmt.Sprintf("%s=%v", label, v)
}
