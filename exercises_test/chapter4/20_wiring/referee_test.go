package wiring_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	wiring "github.com/protocluster/workshop/chapters/chapter4/20_wiring"
	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

var errLost = errors.New("the connection was lost")

// A referee checks the rules of Call, both on a [puppet] and in a [world].
type referee struct {
	ctx    context.Context // done once a rule is broken or the test ends
	cancel context.CancelFunc

	mu      sync.Mutex // also guards the calls, and the fields of the puppet or the world
	calls   []*call
	failure *story.Failure // the first
	stub    error          // set if Call is not implemented yet
	instant time.Time
	spins   int // the attempts that were made at that instant
}

// A step is the latest thing that has happened to a call. Its value completes a sentence.
type step string

const (
	begun        step = "it had begun"
	locating     step = "it had called Locate"
	lookupFailed step = "Locate had failed"
	located      step = "Locate had returned a PID"
	sending      step = "it had called Send"
	undelivered  step = "Send had failed with ErrNotDelivered"
	refused      step = "Send had returned a refusal"
	inDoubt      step = "Send had failed with an unknown outcome"
	replied      step = "Send had returned the actor's reply"
)

// A call is one call of Member.Call.
type call struct {
	number  int
	id      cluster.Identity
	message string
	ctx     context.Context
	cancel  context.CancelFunc

	last       step
	lastAt     time.Time
	took       time.Duration // from the step before the last until lastAt
	cause      error         // of the last step, if it failed
	answer     string        // the actor's reply, once Send has returned it
	steps      map[step]int  // how often it has taken each
	mustNotice bool          // Send has returned on the goroutine of Call, so its reply counts even if ctx is done
	returned   bool
	err        error // that Call returned
}

func (c *call) String() string { return fmt.Sprintf("The call to %s", c.id) }

func (c *call) take(s step, cause error) {
	c.last = s
	c.took = time.Since(c.lastAt)
	c.lastAt = time.Now()
	c.cause = cause
	c.steps[s]++
}

// takeResult records what Send has returned.
func (c *call) takeResult(reply wiring.Reply, err error, wasDelivered bool) {
	switch {
	case !wasDelivered:
		c.take(undelivered, err)
	case err != nil:
		c.take(inDoubt, err)
	case reply.Refusal != "":
		c.take(refused, nil)
	default:
		c.take(replied, nil)
		c.answer = reply.Message
	}
}

func (c *call) mayHaveArrived() bool { return c.last == sending || c.last == inDoubt }

func (c *call) shouldRetry() bool {
	return c.last == lookupFailed || c.last == undelivered || c.last == refused
}

// callKey is the key of a call's number in its context.
type callKey struct{}

// newCall adds a call, which has no deadline if timeout is 0. The caller holds r.mu.
func (r *referee) newCall(ctx context.Context, id cluster.Identity, timeout time.Duration) *call {
	c := &call{number: len(r.calls) + 1, id: id, steps: map[step]int{}}
	c.message = fmt.Sprint("m", c.number)

	// The causes differ from ctx.Err(), which is the error that the lesson asks for.
	ctx, cancel := context.WithCancelCause(context.WithValue(ctx, callKey{}, c.number))
	stopTimer := context.CancelFunc(func() {})
	if timeout > 0 {
		ctx, stopTimer = context.WithTimeoutCause(ctx, timeout, errors.New("the user is tired of waiting"))
	}
	c.ctx = ctx
	c.cancel = func() {
		cancel(errors.New("the user has left"))
		stopTimer()
	}

	c.take(begun, nil)
	r.calls = append(r.calls, c)
	return c
}

// callWith returns the call that has the given message. If there is none, it fails the test and returns nil. The caller holds r.mu.
func (r *referee) callWith(message string) *call {
	i := slices.IndexFunc(r.calls, func(c *call) bool { return c.message == message })
	if i < 0 {
		r.fail(story.Failure{Read: "one-attempt"}, "Your code sent %q, which is not the message of any call.", message)
		return nil
	}
	return r.calls[i]
}

func (r *referee) locked(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

// fail records a broken rule. The caller holds r.mu.
func (r *referee) fail(f story.Failure, format string, args ...any) {
	if r.ctx.Err() == nil {
		f.Happened = fmt.Sprintf(format, args...)
		r.failure = &f
		r.cancel()
	}
}

// verdict returns the first broken rule, or nil, and the error of a stub.
func (r *referee) verdict() (*story.Failure, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.failure, r.stub
}

// end stops the test's goroutines, and lets any pause in the learner's code run out.
func (r *referee) end() {
	r.cancel()
	story.Advance(time.Hour)
}

// tick must be called in each round of the learner's loops. It ends a loop that would stop the clock or outlive the test.
func (r *referee) tick() {
	const most = 2000
	r.locked(func() {
		if !r.instant.Equal(time.Now()) {
			r.instant = time.Now()
			r.spins = 0
		}
		r.spins++
		if r.spins > most {
			r.fail(hasty, "Your code tried %d times without a pause.", most)
		}
	})
	if r.ctx.Err() != nil {
		runtime.Goexit()
	}
}

var (
	hasty = story.Failure{
		Misconception: "a-retry-is-free",
		Lesson:        "Nothing changes between two attempts at the same instant. Pause after every kind of refusal.",
		Read:          "pausing-and-giving-up",
	}
	repeated = story.Failure{
		Misconception: "an-error-means-not-delivered",
		Lesson: "The connection can fail after the actor has handled the message, so another attempt may run it twice. " +
			"Of Send's errors, only one that wraps actor.ErrNotDelivered is safe to retry.",
		Read: "when-to-retry",
	}
)

// checkAttempt checks that c may still look up its actor or send its message. The caller holds r.mu.
func (r *referee) checkAttempt(c *call) {
	switch {
	case c.returned && c.ctx.Err() == nil:
		r.fail(story.Failure{Read: "when-to-retry"}, "%s made an attempt after Call had returned.", c)
	case c.mayHaveArrived():
		r.fail(repeated, "%s made another attempt after %s.", c, c.last)
	case c.last == replied:
		f := story.Failure{Lesson: "A Reply without a Refusal means that the actor has handled the message.", Read: "when-to-retry"}
		r.fail(f, "%s made another attempt after the actor had replied %q.", c, c.answer)
	}
}

// A hosting is what a member's view says about a kind.
type hosting string

const (
	hosted   hosting = "has a view with a host"
	unhosted hosting = "has a view without a host"
	noView   hosting = "has no view yet"
)

// checkResult checks what Call has returned. The caller holds r.mu.
func (r *referee) checkResult(c *call, view hosting, reply string, err error) {
	c.returned = true
	c.err = err
	gaveUpAsReplyArrived := c.last == replied && !c.mustNotice && c.ctx.Err() != nil && errors.Is(err, actor.ErrUnknownOutcome)

	switch {
	case todo.Is(err):
		r.stub = err
		r.fail(story.Failure{Read: "what-to-write"}, "Not implemented yet.")
	case c.last == replied && !gaveUpAsReplyArrived:
		if err != nil || reply != c.answer {
			f := story.Failure{Got: result(reply, err), Want: result(c.answer, nil), Read: "when-to-retry"}
			f.Misconception = "a-reply-can-be-too-late"
			f.Lesson = "The actor has handled the message, so return its reply even if ctx is done by now."
			f.Otherwise = "A Reply without a Refusal means that the actor has handled the message. Return its Message unchanged."
			r.fail(f.If(err != nil && c.ctx.Err() != nil), "%s did not return the actor's reply.", c)
		}
	case err == nil:
		r.fail(story.Failure{
			Misconception: "a-refusal-is-a-reply",
			Got:           result(reply, err), Want: "another attempt, or an error",
			Lesson:    "Send returns no error if the other member answers, even with a refusal. Look at Reply.Refusal.",
			Otherwise: "Call may return a nil error only with the actor's reply.",
			Read:      "when-to-retry",
		}.If(c.last == refused), "%s succeeded after %s.", c, c.last)
	case c.mayHaveArrived() || gaveUpAsReplyArrived:
		r.checkUnknownOutcome(c)
	case errors.Is(err, wiring.ErrUnknownKind):
		r.checkUnknownKind(c, view)
	case c.ctx.Err() == nil:
		r.failToRetry(c, view)
	default:
		r.checkGivingUp(c)
	}
}

// checkGivingUp checks the error of a call whose context was done before its message could reach the actor.
func (r *referee) checkGivingUp(c *call) {
	f := story.Failure{
		Got: c.err, Want: "an error that wraps ctx.Err() and actor.ErrNotDelivered, but not actor.ErrUnknownOutcome",
		Read: "pausing-and-giving-up",
	}
	isInDoubt := errors.Is(c.err, actor.ErrUnknownOutcome)

	switch {
	case isInDoubt && errors.Is(c.cause, actor.ErrUnknownOutcome):
		f.Want, f.Read = "an error that doesn't wrap actor.ErrUnknownOutcome", "when-to-retry"
		f.Lesson = "The outcome of the lookup is unknown, but the message was never sent. Keep only the text of Locate's error, as refuse does."
		r.fail(f, "%s gave up after %s, and reported an unknown outcome.", c, c.last)
	case isInDoubt:
		f.Misconception = "a-timeout-is-always-in-doubt"
		f.Lesson = "Only the error of Send can make an outcome unknown. A message that was not delivered stays so when ctx is done."
		r.fail(f, "%s reported an unknown outcome after %s.", c, c.last)
	case !errors.Is(c.err, actor.ErrNotDelivered):
		f.Misconception = "a-timeout-says-enough"
		f.Lesson = "The caller needs to know both why the call ended and that it is safe to repeat. Use %w for each error."
		r.fail(f, "%s gave up before its message could reach the actor, but its error doesn't wrap ErrNotDelivered.", c)
	case !errors.Is(c.err, c.ctx.Err()):
		f.Lesson = "The caller needs to know why the call ended. Wrap ctx.Err() itself, with %w."
		if errors.Is(c.err, context.Cause(c.ctx)) {
			f.Lesson = "context.Cause(ctx) can be any error that the caller chose. Wrap ctx.Err() itself."
		}
		r.fail(f, "%s gave up, but its error doesn't wrap ctx.Err(), which is %q.", c, c.ctx.Err())
	}
}

func (r *referee) checkUnknownOutcome(c *call) {
	cause := c.cause
	if cause == nil {
		cause = c.ctx.Err()
	}
	f := story.Failure{Got: c.err, Want: "an error that wraps Send's error and actor.ErrUnknownOutcome", Read: "when-to-retry"}

	switch {
	case errors.Is(c.err, actor.ErrNotDelivered):
		f.Misconception = "a-timeout-means-not-delivered"
		f.Lesson = "Giving up doesn't take a message back. A caller that sees ErrNotDelivered will send it again."
		f.Otherwise = "An error may wrap ErrNotDelivered only if no attempt can have reached the actor."
		r.fail(f.If(c.ctx.Err() != nil), "%s reported ErrNotDelivered, although the actor may have handled its message.", c)
	case !errors.Is(c.err, actor.ErrUnknownOutcome) || !errors.Is(c.err, cause):
		f.Lesson = "The caller needs to know both what failed and that the message may have been handled. Use %w for each error."
		r.fail(f, "%s returned the wrong error after %s.", c, c.last)
	}
}

func (r *referee) checkUnknownKind(c *call, view hosting) {
	if view != unhosted {
		r.fail(story.Failure{
			Misconception: "no-view-means-no-host",
			Lesson:        "A member that has just started knows no hosts of any kind. Its view has the epoch 0 until the registry answers.",
			Otherwise:     "ErrUnknownKind is only for a view in which Hosts finds no member.",
			Read:          "one-attempt",
		}.If(view == noView), "%s returned ErrUnknownKind on a member that %s.", c, view)
	} else if errors.Is(c.err, actor.ErrUnknownOutcome) {
		r.fail(story.Failure{Read: "when-to-retry"}, "%s reported an unknown outcome, although no actor has seen its message.", c)
	}
}

// failToRetry reports a call that has returned an error although its message is undelivered and its context is live.
func (r *referee) failToRetry(c *call, view hosting) {
	f := story.Failure{Got: c.err, Want: "another attempt", Read: "when-to-retry"}
	switch {
	case view == unhosted:
		f.Want = "an error that wraps ErrUnknownKind"
		f.Read = "one-attempt"
	case c.steps[c.last] > 1:
		f.Misconception = "a-few-attempts-are-enough"
		f.Lesson = "A takeover takes many attempts, and only the caller knows how long it can wait. Keep trying until ctx is done."
		f.Read = "pausing-and-giving-up"
	case c.last == lookupFailed:
		f.Misconception = "a-lookup-can-be-in-doubt"
		f.Lesson = "A lookup doesn't carry the message. Whatever its error is, the actor has handled nothing, so a retry is safe."
	case c.last == undelivered:
		f.Misconception = "an-error-is-final"
		f.Lesson = "The message never left, and the actor may soon have a new host. Send wraps ErrNotDelivered, so test for it with errors.Is."
	case c.last == refused:
		f.Misconception = "a-refusal-is-final"
		f.Lesson = "A member refuses a message when the actor has stopped or must move. The next attempt can find its successor."
	default:
		f.Read = "one-attempt"
	}
	r.fail(f, "%s gave up after %s, although its context was not done.", c, c.last)
}

var deaf = story.Failure{
	Misconception: "the-pause-is-short",
	Lesson:        "Every wait must end with ctx. Pass it to Locate and Send, and select on ctx.Done() during the pause.",
	Read:          "pausing-and-giving-up",
}

// checkDeadlines checks that every call whose context is done has returned. The caller holds r.mu, and all goroutines are blocked.
func (r *referee) checkDeadlines() {
	for _, c := range r.calls {
		if !c.returned && c.ctx.Err() != nil {
			f := deaf
			f.Otherwise = f.Lesson
			r.fail(f.If(c.last != locating && c.last != sending), "%s was still waiting when its context was done, after %s.", c, c.last)
		}
	}
}

func result(reply string, err error) string {
	if err != nil {
		return "error: " + err.Error()
	}
	return fmt.Sprintf("%q", reply)
}
