package remoteask_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	remoteask "github.com/protocluster/workshop/chapters/chapter3/04_remoteask"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestAsk_EachGetsHisAnswer(t *testing.T) {
	story.Seeds(t, 5, "Of many who ask at the same time each gets the answer to his question, in whichever order they come.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		w := newWorld(t, s)
		const many = 20
		waits := make([]<-chan answer, many)
		for n := range waits {
			waits[n] = w.asks("", fmt.Sprint("question ", n))
		}
		for _, n := range rng.Perm(many) {
			w.replies(fmt.Sprint("question ", n), fmt.Sprint("answer ", n))
		}
		for n, answered := range waits {
			if got, ok := w.hears("", answered); !ok || got.err != nil || got.reply != fmt.Sprint("answer ", n) {
				s.Fatal(story.Failure{
					Happened: fmt.Sprintf("%d questions were asked, and all of them answered.", many), Got: fmt.Sprintf("to question %d: %v", n, got), Want: fmt.Sprint("answer ", n),
					Lesson: "By what does an answer from another node find the one who asked?", Read: "numbers",
				})
			}
		}
	})
}

func TestReply_NothingIsAnAnswer(t *testing.T) {
	story.Bubble(t, "An answer may be nil.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		answered := w.asks("Ann", "what do I owe?")
		number, _ := w.number("what do I owe?")
		s.Note("node", "answers nil")
		w.Reply(number, nil)
		if got, ok := w.hears("Ann", answered); !ok || got != (answer{}) {
			s.Fatal(story.Failure{
				Misconception: "nil-is-no-answer",
				Happened:      "The answer to a question was nil.", Got: map[bool]any{true: got, false: "nothing: she waits"}[ok], Want: "nil, and no error",
				Lesson: "An answer is whatever the actor has said. That there is none has to be told in another way.", Read: "the-way-back",
			})
		}
	})
}

// A bank on another node pays, and its answer is lost.
func TestAsk_ATimeOutIsNotANo(t *testing.T) {
	story.Bubble(t, "Whoever gets no answer is told that nobody knows what became of his question.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		paid := 0
		var got answer
		for tries := 0; tries == 0 || tries < 3 && errors.Is(got.err, actor.ErrNotDelivered); tries++ { // which says that it is safe to try again
			answered := w.asks("Ann", "pay 10 to Bob")
			paid += 10
			s.Note("node", "has paid %d, and its answer is lost", paid)
			testkit.Advance(patience)
			got, _ = w.hears("Ann", answered)
		}
		if paid > 10 {
			s.Fatal(story.Failure{
				Misconception: "a-time-out-is-a-no",
				Happened:      "Ann's node was told that the payment was not delivered. So it tried again.", Got: fmt.Sprint("Bob has ", paid), Want: 10,
				Lesson: "There was no answer. Which of the two messages was lost, the question or the answer?", Read: "what-nobody-knows",
			})
		}
		if !errors.Is(got.err, actor.ErrUnknownOutcome) || !errors.Is(got.err, context.DeadlineExceeded) {
			s.Fatal(story.Failure{Happened: "There was no answer in time.", Got: got, Want: "actor.ErrUnknownOutcome, and ctx.Err()", Lesson: "The caller wants to know two things: why he waits no more, and what became of his question.", Read: "what-nobody-knows"})
		}
	})
}

func TestAsk_LeavesNothingBehind(t *testing.T) {
	story.Bubble(t, "A question without an answer is forgotten when nobody waits for it any more.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		const many = 100
		for n := range many {
			w.asks("", fmt.Sprint("question ", n))
		}
		if got := w.Waiting(); got != many {
			s.Fatal(story.Failure{Happened: fmt.Sprintf("%d questions wait for an answer.", many), Got: got, Want: many, Lesson: "Waiting counts them.", Read: "cleaning-up"})
		}
		testkit.Advance(2 * patience)
		if got := w.Waiting(); got != 0 {
			s.Fatal(story.Failure{
				Misconception: "leaks-the-table",
				Happened:      fmt.Sprintf("%d questions got no answer, and whoever asked has gone.", many), Got: fmt.Sprint(got, " are in the table"), Want: 0,
				Lesson: "The answer would remove them. When does it come?", Read: "cleaning-up",
			})
		}
		answered := w.asks("", "one more")
		w.replies("one more", "yes")
		if got, _ := w.hears("", answered); got.reply != "yes" || w.Waiting() != 0 {
			s.Fatal(story.Failure{Happened: "A question was answered.", Got: fmt.Sprintf("%v; %d wait", got, w.Waiting()), Want: "yes; 0 wait", Lesson: "Who has his answer waits no more.", Read: "cleaning-up"})
		}
	})
}

// desk sends nothing: it hands the test the numbers of questions. It is for tests outside of
// bubbles, since an answer that nobody takes might wait for ever.
type desk struct {
	*remoteask.Table
	s       *story.Story
	numbers chan uint64
}

func newDesk(s *story.Story) *desk {
	d := &desk{s: s, numbers: make(chan uint64, 10)}
	d.Table = remoteask.New(func(number uint64, _ any) error { d.numbers <- number; return nil })
	return d
}

// asks has somebody ask, and returns the number that left.
func (d *desk) asks(ctx context.Context, message string) (number uint64, answered <-chan answer) {
	d.s.Note("", "somebody asks: %s", message)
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
	}, story.Failure{Happened: "Somebody asked, and nothing was sent.", Lesson: "The question goes out by send.", Read: "the-way-there"})
	d.s.Need(early.err, story.Failure{Happened: "Somebody asked, and nothing was sent.", Lesson: "His time is not over.", Read: "the-way-there"})
	return number, ended
}

// asksInVain is asks of somebody who gives up.
func (d *desk) asksInVain(t *testing.T, message string) (number uint64) {
	ctx, cancel := context.WithCancel(t.Context())
	number, ended := d.asks(ctx, message)
	cancel()
	d.s.Returns(func() { <-ended }, story.Failure{Happened: "ctx has ended, and Ask goes on waiting.", Lesson: "Ask must wait for either the reply or ctx.Done().", Read: "what-nobody-knows"})
	d.s.Note("", "he gives up")
	return number
}

// replies brings an answer, which does not take long.
func (d *desk) replies(number uint64, reply string) {
	d.s.Note("", "an answer comes: %s", reply)
	d.s.Returns(func() { d.Reply(number, reply) }, story.Failure{
		Misconception: "the-network-waits",
		Happened:      "Somebody asked, and gave up. The answer came, and Reply does not return.",
		Lesson:        "Reply is called by whoever reads from the connection. Who reads the next message?", Read: "the-way-back",
	})
}

func TestReply_ForSomebodyWhoHasGone(t *testing.T) {
	s := story.Begin(t, "An answer that comes late is for nobody, and not for whoever asks next.")
	d := newDesk(s)
	ann := d.asksInVain(t, "Ann's balance?")
	bob, answered := d.asks(t.Context(), "Bob's balance?")
	d.replies(ann, "1,000")
	d.replies(bob, "5")
	if got := <-answered; got.reply != "5" {
		s.Fatal(story.Failure{
			Misconception: "reuses-ids",
			Happened:      "Ann asked, and gave up. Bob asked. Then the answer to Ann came.", Got: fmt.Sprint("Bob hears ", got.reply), Want: 5,
			Lesson: "Ann's number was free again. Is anything still under way that has it?", Read: "numbers",
		})
	}
}

func TestReply_DoesNotWait(t *testing.T) {
	s := story.Begin(t, "Whoever brings an answer goes on at once, also if it comes late or more than once.")
	d := newDesk(s)
	number := d.asksInVain(t, "is there tea?")
	for range 3 {
		d.replies(number, "yes")
	}
}

// locked is a table that sends while it holds its lock.
var locked = story.Failure{
	Misconception: "sends-under-its-lock",
	Happened:      "The other node answered before send had returned, and its answer waits for a lock.",
	Lesson:        "Who holds that lock, and what does he wait for?", Read: "the-way-back",
}

func TestAsk_TheAnswerIsFaster(t *testing.T) {
	story.Bubble(t, "An answer that is there before send has returned is an answer.", func(t *testing.T, s *story.Story) {
		sending := make(chan struct{})
		var table *remoteask.Table
		table = remoteask.New(func(number uint64, _ any) error {
			s.Note("table", "the question leaves")
			go func() {
				table.Reply(number, "yes")
				s.Note("node", "has answered")
			}()
			<-sending
			s.Note("table", "send returns")
			return nil
		})
		answered := make(chan answer, 1)
		go func() {
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			reply, err := table.Ask(ctx, "is there tea?")
			answered <- answer{reply, err}
		}()
		release := func() { close(sending) }
		defer func() { release() }()
		s.Settle(locked)
		release()
		release = func() {}
		testkit.Advance(2 * patience)
		if got := <-answered; got.reply != "yes" {
			s.Need(got.err, story.Failure{
				Misconception: "enters-after-it-sends",
				Happened:      "The other node answered before send had returned.", Got: got, Want: "yes",
				Lesson: "When the answer came, who was in the table?", Read: "the-way-back",
			})
		}
	})
}

func TestAsk_WhatHasNotLeft(t *testing.T) {
	story.Bubble(t, "Whoever asks a question that cannot be sent is told so at once, and may ask again.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.asks("Ann", "is there tea?")
		full := errors.New("too many messages wait")
		w.fail = full
		got, ok := w.hears("Ann", w.begins("Ann", "is there milk?"))
		if !ok || !errors.Is(got.err, actor.ErrNotDelivered) || errors.Is(got.err, actor.ErrUnknownOutcome) || !errors.Is(got.err, full) {
			s.Fatal(story.Failure{
				Misconception: "a-refusal-may-have-arrived",
				Happened:      "The question could not be sent.", Got: got, Want: "actor.ErrNotDelivered, and the reason",
				Lesson: "Whoever does not know what became of a payment has to call the bank. Does he have to here?", Read: "the-way-there",
			})
		}
		if waiting := w.Waiting(); waiting != 1 {
			s.Fatal(story.Failure{
				Happened: "One question was sent, and waits for its answer. Another one could not be sent.", Got: fmt.Sprint(waiting, " in the table"), Want: 1,
				Lesson: "No answer comes to a question that has not left. Who takes it out of the table?", Read: "cleaning-up",
			})
		}
		w.fail = nil
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		_, err := w.Ask(ctx, "is there sugar?")
		if _, sent := w.number("is there sugar?"); sent || !errors.Is(err, actor.ErrNotDelivered) || !errors.Is(err, context.Canceled) {
			s.Fatal(story.Failure{Happened: "ctx was already done when Ask was called.", Got: fmt.Sprintf("sent: %v, %v", sent, err), Want: "not sent, actor.ErrNotDelivered and ctx.Err()", Lesson: "Nobody would hear the answer.", Read: "the-way-there"})
		}
		away := remoteask.New(func(uint64, any) error { return full }) // takes no note, whose lock would order those who ask
		var all sync.WaitGroup
		for range 50 {
			all.Go(func() { _, _ = away.Ask(t.Context(), "is there milk?") })
			all.Go(func() { _ = away.Waiting() })
			all.Go(func() { away.Lost(full) })
			all.Go(func() { away.Reply(1<<63, "yes") }) // nobody's number
		}
		all.Wait()
	})
}

func TestLost_WhoWaitsIsTold(t *testing.T) {
	story.Bubble(t, "When the other node is lost, all who wait for its answers are told at once.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		ann, bob := w.asks("Ann", "is there tea?"), w.asks("Bob", "is there milk?")
		killed := errors.New("node n2 is lost")
		w.Lost(killed)
		s.Note("node", "is killed")
		for _, waits := range []struct {
			who      string
			answered <-chan answer
		}{{"Ann", ann}, {"Bob", bob}} {
			if got, ok := w.hears(waits.who, waits.answered); !ok || !errors.Is(got.err, actor.ErrUnknownOutcome) || !errors.Is(got.err, killed) {
				s.Fatal(story.Failure{
					Misconception: "nobody-tells-them",
					Happened:      "Two had asked, and the node that was to answer was lost.", Got: map[bool]any{true: got, false: "nothing: he waits"}[ok], Want: "actor.ErrUnknownOutcome, and the reason",
					Lesson: "He has a minute's time, and no answer will come. Who knows that?", Read: "a-lost-node",
				})
			}
		}
		if waiting := w.Waiting(); waiting != 0 {
			s.Fatal(story.Failure{
				Misconception: "told-and-still-there",
				Happened:      "The node was lost, and both who had asked were told.", Got: fmt.Sprint(waiting, " in the table"), Want: 0,
				Lesson: "If the node comes back and is lost again, who is told then?", Read: "cleaning-up",
			})
		}
		next := w.asks("Ann", "is there tea now?")
		w.replies("is there tea now?", "yes")
		if got, _ := w.hears("Ann", next); got.reply != "yes" {
			s.Fatal(story.Failure{Happened: "The node was lost, and started again. Then somebody asked it.", Got: got, Want: "yes", Lesson: "A loss is about what had been asked.", Read: "a-lost-node"})
		}
	})
}

func TestLost_AfterTheAnswer(t *testing.T) {
	story.Bubble(t, "Whose answer was there before the node was lost has his answer.", func(t *testing.T, s *story.Story) {
		newWorld(t, s).asks("", "is there tea?")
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
			waits[n] = w.begins("", fmt.Sprint("question ", n))
		}
		go func() {
			for range many {
				w.Reply(<-numbers, "yes")
			}
			w.Lost(errors.New("node n2 is lost"))
			s.Note("node", "has answered all, and is killed")
		}()
		s.Settle(locked)
		release()
		s.Note("table", "send returns")
		for _, answered := range waits {
			if got, ok := w.hears("", answered); !ok || got.reply != "yes" || got.err != nil {
				s.Fatal(story.Failure{
					Misconception: "the-loss-overtakes-the-answer",
					Happened:      fmt.Sprintf("%d questions were answered, and then the node was lost, all before send returned.", many),
					Got:           map[bool]any{true: got, false: "nothing: somebody waits"}[ok], Want: "yes, and no error",
					Lesson: "Of two channels that are ready select takes any. What came first is known when it comes.", Read: "a-lost-node",
				})
			}
		}
	})
}

// What is not guaranteed: that one finds out.
func TestLedger_NobodyKnows(t *testing.T) {
	story.Seeds(t, 10, "Two who get the same error may have had different luck.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		w := newWorld(t, s)
		answered := w.asks("Ann", "pay 10 to Bob")
		if rng.IntN(2) == 0 {
			s.Note("node", "never got it")
		} else {
			s.Note("node", "has paid; its answer is lost")
		}
		testkit.Advance(patience + time.Millisecond)
		w.hears("Ann", answered)
	})
}
