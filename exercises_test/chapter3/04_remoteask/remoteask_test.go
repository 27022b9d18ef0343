package remoteask_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	remoteask "github.com/protocluster/workshop/chapters/chapter3/04_remoteask"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

func TestAsk_MatchesRepliesToCallers(t *testing.T) {
	story.Seeds(t, 5, "Concurrent callers each receive their own reply, in whatever order the replies arrive.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		w := newWorld(t, s)
		const many = 20
		waits := make([]<-chan answer, many)
		for n := range waits {
			waits[n] = w.startAsk("", fmt.Sprint("question ", n))
		}
		for _, n := range rng.Perm(many) {
			w.deliver(fmt.Sprint("question ", n), fmt.Sprint("answer ", n))
		}
		for n, answered := range waits {
			if got, ok := w.poll("", answered); !ok || got.err != nil || got.reply != fmt.Sprint("answer ", n) {
				s.Fatal(story.Failure{
					Happened: fmt.Sprintf("%d requests were sent, and the replies arrived in random order.", many),
					Got:      fmt.Sprintf("for question %d: %v", n, got), Want: fmt.Sprint("answer ", n),
					Lesson: "Each caller must get the reply with its own request's number. Check that numbers are unique, and " +
						"that Reply finds the entry that Ask stored.",
					Read: "request-numbers",
				})
			}
		}
	})
}

func TestReply_DeliversNil(t *testing.T) {
	story.Bubble(t, "A reply may be nil.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		answered := w.startAsk("Ann", "what do I owe?")
		number, _ := w.number("what do I owe?")
		s.Note("node", "replies nil")
		w.Reply(number, nil)
		if got, ok := w.poll("Ann", answered); !ok || got != (answer{}) {
			s.Fatal(story.Failure{
				Misconception: "nil-is-no-answer",
				Happened:      "The reply to a request was nil.", Got: map[bool]any{true: got, false: "Ask is still waiting"}[ok], Want: "a nil reply and no error",
				Lesson: "nil is a valid reply, so don't use it to mean that there was none.", Read: "delivering-replies",
			})
		}
	})
}

// A bank on another node makes a payment, but its reply is lost.
func TestAsk_TimeoutIsUnknownOutcome(t *testing.T) {
	story.Bubble(t, "A request that times out returns ErrUnknownOutcome.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		paid := 0
		var got answer
		// ErrNotDelivered means that a retry is safe
		for attempts := 0; attempts == 0 || attempts < 3 && errors.Is(got.err, actor.ErrNotDelivered); attempts++ {
			answered := w.startAsk("Ann", "pay 10 to Bob")
			paid += 10
			s.Note("node", "has paid %d in total; the reply is lost", paid)
			story.Advance(timeout)
			got, _ = w.poll("Ann", answered)
		}
		if paid > 10 {
			s.Fatal(story.Failure{
				Misconception: "a-time-out-is-a-no",
				Happened:      "Ask returned ErrNotDelivered after a timeout, so Ann's node retried the payment.", Got: fmt.Sprint("Bob received ", paid), Want: 10,
				Lesson: "After a timeout, you can't tell whether the request or the reply was lost.", Read: "unknown-outcomes",
			})
		}
		if !s.Is(got.err, actor.ErrUnknownOutcome) || !s.Is(got.err, context.DeadlineExceeded) {
			s.Fatal(story.Failure{
				Happened: "No reply arrived before the deadline.",
				Got:      got, Want: "an error that wraps actor.ErrUnknownOutcome and ctx.Err()",
				Lesson: "After a request has been sent, a timeout must return an error that wraps both actor.ErrUnknownOutcome " +
					"and ctx.Err().",
				Read: "unknown-outcomes",
			})
		}
	})
}

func TestAsk_DoesNotLeakEntries(t *testing.T) {
	story.Bubble(t, "A request is removed from the table when its caller stops waiting.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		const many = 100
		for n := range many {
			w.startAsk("", fmt.Sprint("question ", n))
		}
		if got := w.Waiting(); got != many {
			s.Fatal(story.Failure{Happened: fmt.Sprintf("%d requests are waiting for a reply.", many), Got: got, Want: many, Lesson: "Waiting must return the number of pending requests.", Read: "cleaning-up"})
		}
		story.Advance(2 * timeout)
		if got := w.Waiting(); got != 0 {
			s.Fatal(story.Failure{
				Misconception: "leaks-the-table",
				Happened:      fmt.Sprintf("%d requests timed out without a reply.", many),
				Got:           fmt.Sprint(got, " entries in the table"), Want: 0,
				Lesson: "Ask must remove its request when it gives up. Otherwise, every request that gets no reply is a memory " +
					"leak.",
				Otherwise: "Waiting must be 0 once every call to Ask has returned.",
				Read:      "cleaning-up",
			}.If(got == many))
		}
		answered := w.startAsk("", "one more")
		w.deliver("one more", "yes")
		if got, _ := w.poll("", answered); got.reply != "yes" || w.Waiting() != 0 {
			s.Fatal(story.Failure{Happened: "A request received its reply.", Got: fmt.Sprintf("%v; %d pending", got, w.Waiting()), Want: "yes; 0 pending", Lesson: "Remove a request from the table once it has its reply.", Read: "cleaning-up"})
		}
	})
}

// recorder is a Table that passes request numbers to the test instead of sending anything. It
// is for tests outside a bubble, in which a faulty Reply might block forever.
type recorder struct {
	*remoteask.Table
	s       *story.Story
	numbers chan uint64
}

func newRecorder(s *story.Story) *recorder {
	d := &recorder{s: s, numbers: make(chan uint64, 10)}
	d.Table = remoteask.New(func(number uint64, _ any) error { d.numbers <- number; return nil })
	return d
}

// startAsk calls Ask in a new goroutine. It returns the request's number and a channel that
// will receive Ask's results.
func (d *recorder) startAsk(ctx context.Context, message string) (number uint64, answered <-chan answer) {
	d.s.Note("", "a caller asks: %s", message)
	ended := make(chan answer, 1)
	go func() {
		reply, err := d.Ask(ctx, message)
		ended <- answer{reply, err}
	}()
	var early answer
	d.s.Returns(func() {
		select {
		case number = <-d.numbers:
		case early = <-ended:
		}
	}, story.Failure{Happened: "Ask was called, but nothing was sent.", Lesson: "Ask must pass the request to send.", Read: "requests-that-were-not-sent"})
	d.s.Need(early.err, story.Failure{Happened: "Ask was called, but nothing was sent.", Lesson: "ctx is not done, so Ask must send the request.", Read: "requests-that-were-not-sent"})
	return number, ended
}

// askAndCancel sends a request, cancels it, and returns its number.
func (d *recorder) askAndCancel(t *testing.T, message string) (number uint64) {
	ctx, cancel := context.WithCancel(t.Context())
	number, ended := d.startAsk(ctx, message)
	d.s.Note("", "the caller gives up")
	cancel()
	var got answer
	d.s.Returns(func() { got = <-ended }, story.Failure{Happened: "ctx was canceled, but Ask is still waiting.", Lesson: "Ask must wait for either the reply or ctx.Done().", Read: "unknown-outcomes"})
	if !d.s.Is(got.err, context.Canceled) || !d.s.Is(got.err, actor.ErrUnknownOutcome) {
		d.s.Fatal(story.Failure{
			Misconception: "done-means-timed-out",
			Happened:      "ctx was canceled after the request had been sent.",
			Got:           got, Want: "an error that wraps actor.ErrUnknownOutcome and context.Canceled",
			Lesson: "A context can be done for two reasons, and the caller needs to know which. Wrap ctx.Err().",
			Otherwise: "After a request has been sent, the error for a canceled ctx must wrap both actor.ErrUnknownOutcome and " +
				"ctx.Err().",
			Read: "unknown-outcomes",
		}.If(errors.Is(got.err, context.DeadlineExceeded)))
	}
	return number
}

// deliver calls Reply and fails the test if it blocks.
func (d *recorder) deliver(number uint64, reply string) {
	d.s.Note("", "a reply arrives: %s", reply)
	d.s.Returns(func() { d.Reply(number, reply) }, story.Failure{
		Misconception: "the-network-waits",
		Happened:      "A reply arrived after its caller had given up, and Reply blocked.",
		Lesson:        "Reply runs on the goroutine that reads from the connection. If it blocks, no more messages are read.", Read: "delivering-replies",
	})
}

func TestReply_DropsLateReply(t *testing.T) {
	s := story.Begin(t, "A late reply is dropped, not delivered to the next caller.")
	d := newRecorder(s)
	ann := d.askAndCancel(t, "Ann's balance?")
	bob, answered := d.startAsk(t.Context(), "Bob's balance?")
	d.deliver(ann, "1,000")
	d.deliver(bob, "5")
	if got := <-answered; got.reply != "5" {
		s.Fatal(story.Failure{
			Misconception: "reuses-ids",
			Happened:      "Ann's request was canceled, and Bob sent a new one. Then the reply to Ann arrived.",
			Got:           fmt.Sprint("Bob received ", got.reply), Want: 5,
			Lesson: "Never reuse a request number. A reply with that number may still be in flight.",
			Otherwise: "A reply for a request that is no longer waiting must be dropped, and the next request must get its own " +
				"reply.",
			Read: "request-numbers",
		}.If(ann == bob))
	}
	for n := 2; n <= 1100; n++ {
		ctx, cancel := context.WithCancel(t.Context())
		number, answered := d.startAsk(ctx, "Bob's balance?")
		d.deliver(ann, "1,000")
		cancel()
		if got := <-answered; number == ann || got.reply == "1,000" {
			s.Fatal(story.Failure{
				Happened: fmt.Sprintf("The reply to Ann's canceled request arrived %d requests later, and matched one of Bob's.", n),
				Lesson:   "A reply can be arbitrarily late. Check whether a request number or its place in the table is ever reused.",
				Read:     "request-numbers",
			})
		}
	}
}

func TestReply_DoesNotBlock(t *testing.T) {
	s := story.Begin(t, "Reply never blocks, even for a late or duplicate reply.")
	d := newRecorder(s)
	number := d.askAndCancel(t, "is there tea?")
	for range 3 {
		d.deliver(number, "yes")
	}
}

// locked is the failure for a table that holds its lock while it calls send.
var locked = story.Failure{
	Misconception: "sends-under-its-lock",
	Happened:      "The reply arrived before send returned, and Reply is blocked on a mutex.",
	Lesson:        "Release the lock before you call send.", Read: "delivering-replies",
}

func TestAsk_ReplyBeforeSendReturns(t *testing.T) {
	story.Bubble(t, "A reply that arrives before send returns is not lost.", func(t *testing.T, s *story.Story) {
		sending := make(chan struct{})
		var table *remoteask.Table
		var replies atomic.Int32 // the calls to Reply that have returned
		table = remoteask.New(func(number uint64, _ any) error {
			s.Note("table", "the request is sent")
			go func() {
				s.Note("node", "replies twice")
				table.Reply(number, "yes")
				replies.Add(1)
				table.Reply(number, "yes")
				replies.Add(1)
			}()
			<-sending
			s.Note("table", "send returns")
			return nil
		})
		answered := make(chan answer, 1)
		go func() {
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			defer cancel()
			reply, err := table.Ask(ctx, "is there tea?")
			answered <- answer{reply, err}
		}()
		release := func() { close(sending) }
		defer func() { release() }()
		s.Settle(locked)
		returned := replies.Load()
		release()
		release = func() {}
		story.Advance(2 * timeout)
		if got := <-answered; got.reply != "yes" {
			s.Need(got.err, story.Failure{
				Misconception: "enters-after-it-sends",
				Happened:      "The reply arrived before send returned.",
				Got:           got, Want: "yes",
				Lesson:    "Add the request to the table before you call send.",
				Otherwise: "A reply that arrives before send returns is valid, so Ask must return it.",
				Read:      "delivering-replies",
			}.If(errors.Is(got.err, context.DeadlineExceeded)))
		}
		if returned == 0 {
			s.Fatal(story.Failure{
				Misconception: "ask-is-already-waiting",
				Happened:      "A reply arrived while Ask was still in send, and Reply blocked until send had returned.",
				Lesson: "Ask can't receive anything before send returns, and a send on an unbuffered channel waits for a receiver. " +
					"Reply needs a place to leave the reply.",
				Read: "delivering-replies",
			})
		}
		if returned < 2 {
			s.Fatal(story.Failure{
				Misconception: "replies-come-once",
				Happened:      "A reply and its duplicate arrived before send returned, and the second call to Reply blocked.",
				Lesson:        "Reply must never wait for the caller. Remove the request as soon as it has a reply, so that a duplicate is dropped.",
				Otherwise:     "Reply must drop a duplicate without blocking.",
				Read:          "delivering-replies",
			}.If(replies.Load() == 2)) // it returned once Ask was ready
		}
	})
}

func TestAsk_UnsentRequestIsNotDelivered(t *testing.T) {
	story.Bubble(t, "A request that can't be sent fails immediately with ErrNotDelivered.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.startAsk("Ann", "is there tea?")
		full := errors.New("queue full")
		w.fail = full
		got, ok := w.poll("Ann", w.goAsk("Ann", "is there milk?"))
		if !ok || !s.Is(got.err, actor.ErrNotDelivered) || errors.Is(got.err, actor.ErrUnknownOutcome) || !s.Is(got.err, full) {
			s.Fatal(story.Failure{
				Misconception: "a-refusal-may-have-arrived",
				Happened:      "send returned an error.",
				Got:           got, Want: "an error that wraps actor.ErrNotDelivered and the error from send",
				Lesson: "A request that was never sent can't have been executed. Tell the caller that it is safe to retry.",
				Otherwise: "If send fails, Ask must return at once with an error that wraps both actor.ErrNotDelivered and the error " +
					"from send.",
				Read: "requests-that-were-not-sent",
			}.If(errors.Is(got.err, actor.ErrUnknownOutcome)))
		}
		if waiting := w.Waiting(); waiting != 1 {
			s.Fatal(story.Failure{
				Happened: "One request is waiting for its reply, and another could not be sent.", Got: fmt.Sprint(waiting, " in the table"), Want: 1,
				Lesson: "A request that wasn't sent never gets a reply, so Ask must remove it from the table.", Read: "cleaning-up",
			})
		}
		w.fail = nil
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		_, err := w.Ask(ctx, "is there sugar?")
		if _, sent := w.number("is there sugar?"); sent || !s.Is(err, actor.ErrNotDelivered) || !s.Is(err, context.Canceled) || errors.Is(err, actor.ErrUnknownOutcome) {
			s.Fatal(story.Failure{Happened: "ctx was already done when Ask was called.", Got: fmt.Sprintf("sent: %v, %v", sent, err), Want: "not sent, and an error that wraps actor.ErrNotDelivered and ctx.Err()", Lesson: "Don't send a request whose caller has already given up.", Read: "requests-that-were-not-sent"})
		}
		if waiting := w.Waiting(); waiting != 1 {
			s.Fatal(story.Failure{
				Misconception: "an-early-return-leaks",
				Happened:      "One request is waiting for its reply, and the ctx of another was already done.",
				Got:           fmt.Sprint(waiting, " in the table"), Want: 1,
				Lesson:    "Every path out of Ask must remove the request, including the early ones.",
				Otherwise: "Waiting must count only the requests that have been sent and have no result yet.",
				Read:      "cleaning-up",
			}.If(waiting == 2))
		}
		// no trace here, because its lock could hide a data race
		away := remoteask.New(func(uint64, any) error { return full })
		var all sync.WaitGroup
		for range 50 {
			all.Go(func() { _, _ = away.Ask(t.Context(), "is there milk?") })
			all.Go(func() { _ = away.Waiting() })
			all.Go(func() { away.Lost(full) })
			all.Go(func() { away.Reply(1<<63, "yes") }) // an unknown number
		}
		all.Wait()
	})
}

func TestLost_FailsPendingRequests(t *testing.T) {
	story.Bubble(t, "When the node is lost, every pending request fails immediately with ErrUnknownOutcome.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		ann, bob := w.startAsk("Ann", "is there tea?"), w.startAsk("Bob", "is there milk?")
		killed := errors.New("node n2 is lost")
		s.Note("node", "is killed")
		w.Lost(killed)
		for _, waits := range []struct {
			who      string
			answered <-chan answer
		}{{"Ann", ann}, {"Bob", bob}} {
			if got, ok := w.poll(waits.who, waits.answered); !ok || !s.Is(got.err, actor.ErrUnknownOutcome) || !s.Is(got.err, killed) {
				f := story.Failure{
					Misconception: "nobody-tells-them",
					Happened:      "Two requests had been sent and were waiting for replies when the node was lost.",
					Got:           map[bool]any{true: got, false: "Ask is still waiting"}[ok],
					Want:          "an error that wraps actor.ErrUnknownOutcome and the reason",
					Lesson:        "Lost must end every pending request at once, because no reply will ever arrive.",
					Read:          "when-the-node-is-lost",
				}
				switch {
				case errors.Is(got.err, actor.ErrNotDelivered):
					f.Misconception = "lost-is-not-delivered"
					f.Lesson = "These requests were sent, so the node may have executed them before it was lost. " +
						"ErrNotDelivered would tell the callers that it is safe to retry."
				case ok:
					f.Misconception, f.Lesson = "", "The caller needs to know both why the wait ended and whether the request may have been executed."
				}
				s.Fatal(f)
			}
		}
		if waiting := w.Waiting(); waiting != 0 {
			s.Fatal(story.Failure{
				Misconception: "told-and-still-there",
				Happened:      "The node was lost, and both pending requests failed.", Got: fmt.Sprint(waiting, " in the table"), Want: 0,
				Lesson: "Remove the failed requests from the table, or the next call to Lost will find them again.", Read: "cleaning-up",
			})
		}
		next := w.startAsk("Ann", "is there tea now?")
		if number := w.sent["is there tea now?"]; number == w.sent["is there tea?"] || number == w.sent["is there milk?"] {
			s.Fatal(story.Failure{
				Misconception: "lost-starts-over",
				Happened:      fmt.Sprintf("After the node was lost, a new request got the number %d again.", number),
				Lesson:        "The node may only have been slow, and its reply to the old request may still arrive. Never reuse a number.", Read: "request-numbers",
			})
		}
		w.deliver("is there tea now?", "yes")
		if got, _ := w.poll("Ann", next); got.reply != "yes" {
			s.Fatal(story.Failure{Happened: "A request was sent after the lost node had come back.", Got: got, Want: "yes", Lesson: "Lost affects only the requests that are pending when it is called.", Read: "when-the-node-is-lost"})
		}
	})
}

func TestLost_KeepsEarlierReplies(t *testing.T) {
	story.Bubble(t, "A reply that arrived before the node was lost is still returned.", func(t *testing.T, s *story.Story) {
		newWorld(t, s).startAsk("", "is there tea?")
		const many = 50
		numbers, sending := make(chan uint64, many), make(chan struct{})
		release := sync.OnceFunc(func() { close(sending) })
		t.Cleanup(release)
		w := &world{t: t, s: s, Table: remoteask.New(func(number uint64, _ any) error {
			numbers <- number
			<-sending
			return nil
		})}
		waits := make([]<-chan answer, many)
		for n := range waits {
			waits[n] = w.goAsk("", fmt.Sprint("question ", n))
		}
		go func() {
			for range many {
				w.Reply(<-numbers, "yes")
			}
			w.Lost(errors.New("node n2 is lost"))
			s.Note("node", "replies to every request, then is killed")
		}()
		s.Settle(locked)
		release()
		s.Note("table", "send returns")
		for _, answered := range waits {
			if got, ok := w.poll("", answered); !ok || got.reply != "yes" || got.err != nil {
				s.Fatal(story.Failure{
					Misconception: "the-loss-overtakes-the-answer",
					Happened:      fmt.Sprintf("%d replies arrived and then the node was lost, all before send returned.", many),
					Got:           map[bool]any{true: got, false: "Ask is still waiting"}[ok], Want: "yes, and no error",
					Lesson: "When two channels are ready, select picks one at random. Decide each request's result when the " +
						"first event happens.",
					Otherwise: "A request that has its reply must return that reply, even if Lost is called afterward.",
					Read:      "when-the-node-is-lost",
				}.If(errors.Is(got.err, actor.ErrUnknownOutcome)))
			}
		}
	})
}

// The caller cannot find out whether a request that timed out was executed.
func TestLimitation_OutcomeStaysUnknown(t *testing.T) {
	story.Seeds(t, 10, "The same timeout error can mean that the request was executed or that it wasn't.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		w := newWorld(t, s)
		answered := w.startAsk("Ann", "pay 10 to Bob")
		if rng.IntN(2) == 0 {
			s.Note("node", "never receives the request")
		} else {
			s.Note("node", "makes the payment; the reply is lost")
		}
		story.Advance(timeout + time.Millisecond)
		w.poll("Ann", answered)
	})
}

// The race detector reports any access that a solution leaves unguarded.
func TestTable_ConcurrentUse(t *testing.T) {
	story.Bubble(t, "A request ends once if its reply, its timeout and the loss of its node coincide.", func(t *testing.T, s *story.Story) {
		newWorld(t, s).startAsk("Ann", "is there milk?")
		const many = 50
		sent := make(chan uint64, many) // no trace here, because its lock could hide a data race
		table := remoteask.New(func(number uint64, _ any) error { sent <- number; return nil })
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var all sync.WaitGroup
		for range many {
			all.Go(func() { _, _ = table.Ask(ctx, "is there milk?") })
		}
		blocked := story.Failure{
			Happened: "Fifty requests were pending when their replies, a cancellation and Lost arrived together.",
			Lesson:   "None of these calls may wait for another while it holds the lock.", Read: "cleaning-up",
		}
		s.Settle(blocked)
		for n := range len(sent) {
			number := <-sent
			all.Go(func() { table.Reply(number, "yes") })
			all.Go(func() { _ = table.Waiting() })
			if n == many/2 {
				all.Go(func() { table.Lost(errors.New("the node is gone")) })
				all.Go(cancel)
			}
		}
		s.Settle(blocked)
	})
}
