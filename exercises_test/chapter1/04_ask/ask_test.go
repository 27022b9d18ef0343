package ask_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"testing"
	"time"

	ask "github.com/protocluster/workshop/chapters/chapter1/04_ask"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// fakeActor stands in for an actor. The test handles its messages directly.
type fakeActor struct {
	s    *story.Story
	mail chan *ask.Request
}

func open(s *story.Story) *fakeActor { return &fakeActor{s, make(chan *ask.Request, 200)} }

var errNoRequest = errors.New("can only reply to a *ask.Request")

// post plays the role of a mailbox's Post method.
func (d *fakeActor) post(message any) error {
	request, ok := message.(*ask.Request)
	if !ok {
		return fmt.Errorf("the actor received %T, but %w", message, errNoRequest)
	}
	d.mail <- request
	return nil
}

// result holds the results of Ask.
type result struct {
	reply any
	err   error
}

// startAsk calls Ask in a new goroutine. It returns the posted request and a channel that
// will receive Ask's results.
func (d *fakeActor) startAsk(ctx context.Context, message any) (*ask.Request, <-chan result) {
	answered := make(chan result, 1)
	go func() {
		reply, err := ask.Ask(ctx, d.post, message)
		answered <- result{reply, err}
	}()
	var request *ask.Request
	var early result
	d.s.Returns(func() {
		select {
		case request = <-d.mail:
		case early = <-answered:
		}
	}, story.Failure{Happened: fmt.Sprintf("Ask(%q) was called, but the actor received no request.", message), Lesson: "Ask must post a *Request that contains the message.", Read: "sending-the-request"})
	if request == nil {
		f := story.Failure{Happened: fmt.Sprintf("Ask(%q) returned before the actor could reply.", message), Lesson: "ctx is not done, so Ask should still be waiting.", Read: "sending-the-request"}
		if errors.Is(early.err, errNoRequest) {
			f.Lesson = "The actor replies by calling Reply, a method of *Request. Pass post a pointer to the request."
		}
		d.s.Need(early.err, f)
		d.s.Fatal(story.Failure{Happened: fmt.Sprintf("Ask(%q) returned before the actor could reply.", message), Got: early.reply, Want: "Ask blocks", Lesson: "Ask must wait for the actor's reply.", Read: "sending-the-request"})
	}
	if request.Message != message {
		d.s.Fatal(story.Failure{Happened: "The actor received a different message from the one passed to Ask.", Got: request.Message, Want: message, Lesson: "Put the message in the request's Message field.", Read: "sending-the-request"})
	}
	return request, answered
}

// mustReply calls Reply and fails the test with f if it blocks.
func (d *fakeActor) mustReply(request *ask.Request, reply any, f story.Failure) {
	d.s.Returns(func() { request.Reply(reply) }, f)
}

var replyBlocked = story.Failure{
	Happened: "Reply blocked while the caller was waiting in Ask.",
	Lesson:   "The actor has other messages to handle, so Reply must hand over the reply and return.", Read: "returning-the-reply",
}

// await waits for Ask to return, and fails the test with f if it doesn't.
func (d *fakeActor) await(answered <-chan result, f story.Failure) result {
	var a result
	d.s.Returns(func() { a = <-answered }, f)
	return a
}

var answered = story.Failure{
	Happened: "The actor replied, but Ask never returned.",
	Lesson: "Ask must return as soon as Reply is called. Check that both use the same channel or field, and that a channel was " +
		"made.",
	Read: "returning-the-reply",
}

var stillWaiting = story.Failure{
	Misconception: "ignores-ctx",
	Happened:      "ctx was done before any reply arrived, but Ask is still waiting.",
	Lesson:        "The caller uses ctx to limit how long it waits. Ask must wait for either the reply or ctx.Done().", Read: "timeouts-and-cancellation",
}

// describe formats a reply so that an error value is recognizable as an error.
func describe(reply any) string {
	if err, ok := reply.(error); ok {
		return fmt.Sprintf("an error (%v)", err)
	}
	return fmt.Sprint(reply)
}

func TestAsk_ReturnsReply(t *testing.T) {
	s := story.Begin(t, "Ask returns the actor's reply, whatever its value.")
	d := open(s)
	for _, reply := range []any{"yes", 0, nil, errors.New("no tea")} {
		request, waits := d.startAsk(t.Context(), "is there tea?")
		d.mustReply(request, reply, replyBlocked)
		noReply := answered
		noReply.Happened = fmt.Sprintf("The actor replied with %s, but Ask never returned.", describe(reply))
		got := d.await(waits, noReply)
		s.Note("", "the actor replies with %s; Ask returns %s, %v", describe(reply), describe(got.reply), got.err)
		if got.reply != reply || got.err != nil {
			s.Fatal(story.Failure{
				Happened: fmt.Sprintf("The actor replied with %s.", describe(reply)), Got: fmt.Sprintf("%s, %v", describe(got.reply), got.err), Want: describe(reply) + ", <nil>",
				Lesson: "Return the reply unchanged, whatever it is. Ask's own error only reports that there was no reply.", Read: "returning-the-reply",
			})
		}
	}
}

func TestReply_BeforePostReturns(t *testing.T) {
	s := story.Begin(t, "A reply that arrives before Ask starts waiting is not lost.")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	quick := func(message any) error {
		if request, ok := message.(*ask.Request); ok {
			request.Reply("yes")
		}
		return nil
	}
	var got result
	s.Returns(func() { got.reply, got.err = ask.Ask(ctx, quick, "is there tea?") }, story.Failure{
		Misconception: "room-for-none",
		Happened:      "The actor replied before post returned, and Ask never returned.",
		Lesson:        "The actor may reply before Ask starts waiting, so the reply must be buffered until Ask reads it.", Read: "returning-the-reply",
	})
	s.Need(got.err, story.Failure{Happened: "The actor replied before post returned, and Ask returned an error.", Lesson: "An early reply is still a valid reply.", Read: "returning-the-reply"})
	s.Note("", "the actor replies before post returns; Ask returns %v", got.reply)
	if got.reply != "yes" {
		s.Fatal(story.Failure{Happened: "The actor replied yes before post returned.", Got: got.reply, Want: "yes", Lesson: "An early reply is still a valid reply.", Read: "returning-the-reply"})
	}
}

func TestAsk_MatchesReplyToCaller(t *testing.T) {
	s := story.Begin(t, "Concurrent callers each receive their own reply.")
	for range 50 {
		d := open(s)
		anns, annWaits := d.startAsk(t.Context(), "what do I have?")
		bobs, bobWaits := d.startAsk(t.Context(), "what do I have?") // the same message
		d.mustReply(bobs, "Bob has 20", replyBlocked)
		d.mustReply(anns, "Ann has 10", replyBlocked)
		noReply := story.Failure{
			Misconception: "a-question-finds-its-asker",
			Happened:      "Ann and Bob sent the same message concurrently. The actor replied to both, but one call to Ask never returned.",
			Lesson: "Each request needs its own way back to its caller. Check whether the two calls share a channel or a table " +
				"entry.",
			Read: "returning-the-reply",
		}
		ann, bob := d.await(annWaits, noReply), d.await(bobWaits, noReply)
		if ann.reply != "Ann has 10" || bob.reply != "Bob has 20" {
			s.Fatal(story.Failure{
				Misconception: "one-channel-for-all",
				Happened:      "Ann and Bob sent the same message concurrently, and the actor replied to Bob first.",
				Got:           fmt.Sprintf("Ann received %q, Bob received %q", ann.reply, bob.reply), Want: "each receives their own reply",
				Lesson:    "How is a reply matched to its request?",
				Otherwise: "Each call to Ask must return the value that was passed to Reply on its own request.",
				Read:      "returning-the-reply",
			}.If(ann.reply == "Bob has 20" || bob.reply == "Ann has 10"))
		}
	}
	s.Note("", "Ann and Bob call Ask; the actor replies to Bob, then to Ann")
}

func TestAsk_ReturnsWhenCanceled(t *testing.T) {
	s := story.Begin(t, "Ask stops waiting and returns an error when its context is done.")
	d := open(s)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, waits := d.startAsk(ctx, "is there tea?")
	s.Note("", "a caller sends a request; the actor does not reply")
	cancel()
	s.Note("", "ctx is canceled")
	got := d.await(waits, stillWaiting)
	if errors.Is(got.err, context.Canceled) {
		return
	}
	f := story.Failure{
		Happened: "ctx was canceled before any reply arrived.", Got: fmt.Sprintf("%v, %v", got.reply, got.err), Want: "ctx.Err()",
		Lesson: "Return ctx.Err(), or an error that wraps it, so that the caller knows why there is no reply.", Read: "timeouts-and-cancellation",
	}
	if got.err == nil && got.reply == nil {
		f.Misconception, f.Lesson = "no-answer-is-an-answer", "An actor may reply with nil. How can the caller tell that apart from no reply?"
	}
	s.Fatal(f)
}

// expiring is a context whose deadline passes when the test cancels the embedded context.
type expiring struct{ context.Context }

func (expiring) Value(any) any { return nil } // hides the embedded context from derived ones

func (c expiring) Err() error {
	if c.Context.Err() != nil {
		return context.DeadlineExceeded
	}
	return nil
}

func TestAsk_ReportsDeadline(t *testing.T) {
	s := story.Begin(t, "If the deadline passes while Ask is waiting, the error reports a timeout.")
	d := open(s)
	ctx, expire := context.WithCancel(t.Context())
	defer expire()
	_, waits := d.startAsk(expiring{ctx}, "is there tea?")
	s.Note("", "a caller sends a request, and its deadline passes")
	expire()
	if got := d.await(waits, stillWaiting); !s.Is(got.err, context.DeadlineExceeded) {
		s.Fatal(story.Failure{
			Misconception: "done-means-canceled",
			Happened:      "The deadline of ctx passed before any reply arrived.",
			Got:           got.err, Want: context.DeadlineExceeded,
			Lesson:    "A context can be done for two reasons, and the caller needs to know which. Return ctx.Err().",
			Otherwise: "When the deadline passes, Ask must return ctx.Err() or an error that wraps it.",
			Read:      "timeouts-and-cancellation",
		}.If(errors.Is(got.err, context.Canceled)))
	}
}

func TestAsk_DoesNotPostAfterDeadline(t *testing.T) {
	s := story.Begin(t, "Ask posts nothing if its context is already done.")
	d := open(s)
	request, waits := d.startAsk(t.Context(), "is there tea?")
	d.mustReply(request, "yes", replyBlocked)
	d.await(waits, answered)
	ctx, cancel := context.WithDeadline(t.Context(), time.Unix(0, 0))
	defer cancel()
	var got result
	s.Returns(func() { got.reply, got.err = ask.Ask(ctx, d.post, "is there milk?") }, story.Failure{
		Misconception: "ignores-ctx",
		Happened:      "Ask blocked, although ctx was already done when it was called.", Lesson: "The caller uses ctx to limit how long it waits.", Read: "timeouts-and-cancellation",
	})
	s.Note("", "Ask is called with an expired ctx: %v", got.err)
	if !s.Is(got.err, context.DeadlineExceeded) {
		s.Fatal(story.Failure{Happened: "ctx was already done when Ask was called.", Got: fmt.Sprintf("%v, %v", got.reply, got.err), Want: "ctx.Err()", Lesson: "Return ctx.Err(), or an error that wraps it, so that the caller knows why there is no reply.", Read: "timeouts-and-cancellation"})
	}
	if len(d.mail) != 0 {
		s.Fatal(story.Failure{
			Misconception: "asks-for-nobody",
			Happened:      "ctx was already done when Ask was called, but the request was posted anyway.",
			Lesson:        "The actor will do the work although no one is waiting for the result. That only adds load to a busy actor.", Read: "timeouts-and-cancellation",
		})
	}
}

func TestAsk_ReturnsCtxErr(t *testing.T) {
	s := story.Begin(t, "Ask returns ctx.Err() for a canceled context, whatever the time and cause of the cancellation.")
	d := open(s)
	cause := errors.New("the caller went home")
	check := func(when string, err error) {
		s.Note("", "ctx is canceled with a cause %s; Ask returns %v", when, err)
		if errors.Is(err, context.Canceled) {
			return
		}
		f := story.Failure{
			Happened: "ctx was canceled with a cause " + when + ".",
			Got:      err, Want: context.Canceled,
			Otherwise: "When ctx is done, Ask must return ctx.Err() or an error that wraps it.",
			Read:      "timeouts-and-cancellation",
		}
		switch {
		case errors.Is(err, cause):
			f.Misconception, f.Lesson = "the-cause-is-the-error", "The cause can be any error. Callers recognize a cancellation by ctx.Err()."
		case errors.Is(err, context.DeadlineExceeded):
			f.Misconception, f.Lesson = "done-means-expired", "This context has no deadline. Return ctx.Err(), which reports why it is done."
		}
		s.Fatal(f.If(f.Lesson != ""))
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	_, waits := d.startAsk(ctx, "is there tea?")
	cancel(cause)
	check("while Ask was waiting", d.await(waits, stillWaiting).err)
	var err error
	s.Returns(func() { _, err = ask.Ask(ctx, d.post, "is there milk?") }, stillWaiting)
	check("before the call", err)
	if len(d.mail) != 0 {
		s.Fatal(story.Failure{
			Misconception: "asks-for-nobody",
			Happened:      "ctx was already canceled when Ask was called, but the request was posted anyway.",
			Lesson:        "A context can be done before its deadline, or without having one.", Read: "timeouts-and-cancellation",
		})
	}
}

func TestAsk_ReturnsPostError(t *testing.T) {
	s := story.Begin(t, "If the mailbox rejects the request, Ask returns that error immediately.")
	d := open(s)
	request, waits := d.startAsk(t.Context(), "is there tea?")
	d.mustReply(request, "yes", replyBlocked)
	d.await(waits, answered)
	closed := errors.New("mailbox: closed")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var got result
	s.Returns(func() { got.reply, got.err = ask.Ask(ctx, func(any) error { return closed }, "is there milk?") }, story.Failure{
		Misconception: "a-refusal-is-silence",
		Happened:      "The mailbox rejected the request, but Ask is waiting for a reply.",
		Lesson:        "If post returns an error, can a reply ever arrive?", Read: "sending-the-request",
	})
	s.Note("", "the mailbox is closed; Ask returns %v", got.err)
	if !s.Is(got.err, closed) {
		s.Fatal(story.Failure{Happened: "The mailbox rejected the request.", Got: got.err, Want: closed, Lesson: "The caller needs the original error to decide whether to retry.", Read: "sending-the-request"})
	}
}

func TestReply_LateReplyIsDropped(t *testing.T) {
	s := story.Begin(t, "A reply that arrives after the caller has given up is dropped without blocking the actor.")
	d := open(s)
	ctx, cancel := context.WithCancel(t.Context())
	request, waits := d.startAsk(ctx, "is there tea?")
	cancel()
	d.await(waits, stillWaiting)
	s.Note("", "a caller sends a request, then gives up")
	d.mustReply(request, "yes", story.Failure{
		Misconception: "a-late-answer-waits",
		Happened:      "The caller gave up. When the actor replied later, Reply blocked.",
		Lesson:        "Nothing will ever receive this reply. An actor that blocks in Reply never handles another message.", Read: "returning-the-reply",
	})
	s.Note("", "the actor replies and continues")
	next, waits := d.startAsk(t.Context(), "is there milk?")
	d.mustReply(next, "no", replyBlocked)
	if got := d.await(waits, answered); got.reply != "no" {
		s.Fatal(story.Failure{
			Misconception: "one-channel-for-all",
			Happened:      "A late reply to one request was returned as the reply to the next.",
			Got:           got.reply, Want: "no",
			Lesson:    "How is a reply matched to its request?",
			Otherwise: "A late reply must not affect the next request, which must get its own reply.",
			Read:      "returning-the-reply",
		}.If(got.reply == "yes"))
	}
}

func TestReply_FirstReplyWins(t *testing.T) {
	s := story.Begin(t, "Ask returns the first reply, and later replies are dropped.")
	d := open(s)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	request, waits := d.startAsk(ctx, "is there tea?")
	d.mustReply(request, "yes", replyBlocked)
	got := d.await(waits, answered)
	s.Note("", "the actor replies yes, and Ask returns %v", got.reply)
	for range 3 {
		d.mustReply(request, "no", story.Failure{
			Misconception: "answers-once-and-waits",
			Happened:      "The actor replied to the same request again, and Reply blocked.",
			Lesson:        "The caller already has its reply and is no longer receiving. What should Reply do when the buffer is full?", Read: "returning-the-reply",
		})
	}
	if got.reply != "yes" {
		s.Fatal(story.Failure{Happened: "The actor replied yes.", Got: got.reply, Want: "yes", Lesson: "Ask must return the first reply.", Read: "returning-the-reply"})
	}
	quick := func(message any) error {
		if request, ok := message.(*ask.Request); ok {
			request.Reply("yes")
			request.Reply("no")
		}
		return nil
	}
	s.Returns(func() { got.reply, got.err = ask.Ask(ctx, quick, "is there milk?") }, story.Failure{
		Happened: "The actor replied twice before post returned, and Reply or Ask blocked.",
		Lesson:   "The actor may reply before Ask starts waiting. Buffer the first reply, and drop later ones without blocking.", Read: "returning-the-reply",
	})
	s.Note("", "the actor replies yes, then no, before post returns; Ask returns %v", got.reply)
	if got.reply != "yes" {
		f := story.Failure{Happened: "The actor replied yes, then no, before post returned.", Got: got.reply, Want: "yes", Lesson: "Keep the first reply, even if Ask hasn't read it yet.", Read: "returning-the-reply"}
		if got.reply == "no" {
			f.Misconception = "the-last-answer-counts"
		}
		s.Fatal(f)
	}
}

func TestAsk_DoesNotLeakGoroutines(t *testing.T) {
	s := story.Begin(t, "Canceled requests do not leak goroutines.")
	d := open(s)
	request, waits := d.startAsk(t.Context(), "is there tea?")
	d.mustReply(request, "yes", replyBlocked)
	d.await(waits, answered)
	before := runtime.NumGoroutine()
	for range 100 {
		ctx, cancel := context.WithCancel(t.Context())
		_, waits := d.startAsk(ctx, "is there milk?")
		cancel()
		d.await(waits, stillWaiting)
	}
	s.Note("", "a hundred callers give up without a reply")
	s.Returns(func() {
		for runtime.NumGoroutine() > before+10 { // give exiting goroutines time to finish
			<-time.After(time.Millisecond)
		}
	}, story.Failure{
		Misconception: "leaks-who-waits",
		Happened:      "A hundred callers gave up without a reply, and their goroutines are still running.",
		Lesson: "This is a goroutine leak: a goroutine that waits for a reply that never comes lives until the " +
			"process exits. What tells it to stop?", Read: "timeouts-and-cancellation",
	})
}

// A request that gets no reply may still be executed.
func TestLimitation_CanceledRequestMayStillRun(t *testing.T) {
	s := story.Begin(t, "A caller that gets no reply can't know whether its request was executed.")
	d := open(s)
	balance := 100
	ctx, cancel := context.WithCancel(t.Context())
	_, waits := d.startAsk(ctx, "withdraw 10")
	s.Note("", "a caller asks to withdraw 10 from a balance of 100")
	cancel()
	s.Note("", "the caller gives up: %v", d.await(waits, stillWaiting).err)
	balance -= 10
	s.Note("", "the actor handles the request anyway; the balance is %d", balance)
}
