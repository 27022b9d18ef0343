package mailbox_test

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	mailbox "github.com/protocluster/workshop/chapters/chapter1/03_mailbox"
	"github.com/protocluster/workshop/exercises_test/internal/hang"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// post posts message and fails the test unless the mailbox accepts it.
func post(s *story.Story, m *mailbox.Mailbox, message any) {
	var err error
	s.Returns(func() { err = m.Post(message) }, story.Failure{
		Happened: fmt.Sprintf("Post(%v) blocked, although the mailbox has room.", message),
		Lesson:   "Post must queue the message and return, even if nothing is reading the mailbox yet.", Read: "posting-a-message",
	})
	s.Need(s.Did(fmt.Sprintf("Post(%v)", message), err), story.Failure{
		Happened: fmt.Sprintf("Post rejected %v, although the mailbox is open and has room.", message),
		Lesson:   "Reject a message only if the mailbox is full or closed.", Read: "posting-a-message",
	})
}

// mustClose calls Close and fails the test if it blocks.
func mustClose(s *story.Story, m *mailbox.Mailbox) {
	s.Returns(m.Close, story.Failure{
		Happened: "Close did not return.",
		Lesson:   "Close only stops the mailbox from accepting messages. Handling the remaining ones is Run's job.", Read: "closing-the-mailbox",
	})
	s.Note("", "Close()")
}

// run calls Run on a closed mailbox and returns the messages it handled.
func run(s *story.Story, m *mailbox.Mailbox) []any {
	handled := drain(s, m)
	s.Note("", "Run handles %v and returns", handled)
	return handled
}

// drain is like run, but adds nothing to the trace.
func drain(s *story.Story, m *mailbox.Mailbox) []any {
	var handled []any
	var mu sync.Mutex
	s.Returns(func() {
		m.Run(func(message any) {
			mu.Lock()
			defer mu.Unlock()
			handled = append(handled, message)
		})
	}, story.Failure{
		Happened: "The mailbox is closed, but Run did not return.",
		Lesson: "Run must return once the mailbox is closed and empty. Check that Close wakes a Run that is waiting, and that Run " +
			"then leaves its loop.",
		Read: "handling-messages",
	})
	mu.Lock()
	defer mu.Unlock()
	return slices.Clone(handled)
}

func TestRun_FirstInFirstOut(t *testing.T) {
	s := story.Begin(t, "Messages are handled in the order they were posted.")
	m := mailbox.New(10)
	want := []any{"open the account", "deposit 10", "withdraw 5"}
	for _, message := range want {
		post(s, m, message)
	}
	mustClose(s, m)
	got := run(s, m)
	if slices.Equal(got, want) {
		return
	}
	f := story.Failure{
		Happened: "One sender posted three messages in order.", Got: got, Want: want,
		Lesson: "Senders rely on their messages being handled in order: first in, first out.", Read: "handling-messages",
	}
	if slices.Equal(got, []any{want[2], want[1], want[0]}) {
		f.Misconception = "last-in-first-out"
	} else if len(got) < len(want) {
		f.Happened = "Three messages were posted, and the mailbox was closed before Run was called."
		f.Lesson, f.Read = "Run must handle every message that Post accepted, even after Close.", "closing-the-mailbox"
	}
	s.Fatal(f)
}

func TestRun_HandlesNilMessage(t *testing.T) {
	s := story.Begin(t, "Any value can be a message, including nil.")
	m := mailbox.New(10)
	want := []any{"before", nil, "after"}
	for _, message := range want {
		post(s, m, message)
	}
	mustClose(s, m)
	if got := run(s, m); !slices.Equal(got, want) {
		s.Fatal(story.Failure{
			Misconception: "nil-is-the-end",
			Happened:      "Three messages were posted, and the second was nil.",
			Got:           got, Want: want,
			Lesson:    "Post accepted nil, so Run must handle it. How else can Run tell that the mailbox is closed?",
			Otherwise: "Run must handle every accepted message once, in order, whatever its value.",
			Read:      "handling-messages",
		}.If(len(got) > 0 && !slices.Contains(got, nil)))
	}
}

func TestRun_HandlesOneAtATime(t *testing.T) {
	s := story.Begin(t, "Messages are handled one at a time.")
	const messages = 200
	m := mailbox.New(messages)
	for n := range messages {
		if err := m.Post(n); err != nil {
			post(s, m, n)
		}
	}
	s.Note("", "%d messages are queued", messages)
	mustClose(s, m)
	var running, most atomic.Int64
	s.Returns(func() {
		m.Run(func(any) {
			if now := running.Add(1); now > most.Load() {
				most.Store(now)
			}
			for range 10 {
				runtime.Gosched() // give other goroutines a chance to run
			}
			running.Add(-1)
		})
	}, story.Failure{
		Happened: "The mailbox is closed, but Run did not return.",
		Lesson: "Run must return once the mailbox is closed and empty. Check that Close wakes a Run that is waiting, and that Run " +
			"then leaves its loop.",
		Read: "handling-messages",
	})
	if most.Load() > 1 {
		s.Fatal(story.Failure{
			Misconception: "a-goroutine-for-each",
			Happened:      "Several messages were handled concurrently.", Got: "more than one handler running", Want: "one",
			Lesson: "Handlers need no locks only because they never run concurrently. That is the core guarantee of an actor.", Read: "handling-messages",
		})
	}
}

func TestRun_DoesNotPoll(t *testing.T) {
	story.Bubble(t, "An idle mailbox handles a new message immediately.", func(t *testing.T, s *story.Story) {
		m := mailbox.New(10)
		var handled atomic.Int64
		ran := make(chan struct{})
		go func() {
			defer story.Done(ran)
			m.Run(func(any) { handled.Add(1) })
		}()
		t.Cleanup(func() { m.Close(); <-ran })
		synctest.Wait()
		s.Note("", "Run is called on an empty mailbox")
		s.Need(s.Did("Post(1)", m.Post(1)), story.Failure{Happened: "Post rejected a message, although the mailbox is open and empty.", Lesson: "Reject a message only if the mailbox is full or closed.", Read: "posting-a-message"})
		synctest.Wait() // let every goroutine run, without advancing the clock
		select {
		case <-ran:
			s.Fatal(story.Failure{
				Misconception: "returns-when-empty",
				Happened:      "Run returned, although the mailbox is still open.",
				Lesson:        "An empty mailbox may receive more messages. Run must block until one arrives or the mailbox is closed.", Read: "handling-messages",
			})
		default:
		}
		if handled.Load() != 1 {
			s.Fatal(story.Failure{
				Misconception: "looks-now-and-then",
				Happened:      "A message was posted to an idle mailbox and was not handled immediately.",
				Lesson: "A waiting Run must handle a new message without any delay. Check that Post wakes it, for example through " +
					"a channel or a sync.Cond.",
				Read: "handling-messages",
			})
		}
	})
}

func TestPost_ReturnsErrFull(t *testing.T) {
	s := story.Begin(t, "Post returns ErrFull immediately when the mailbox is full.")
	m := mailbox.New(3)
	for n := 1; n <= 3; n++ {
		post(s, m, n)
	}
	var err error
	s.Returns(func() { err = m.Post(4) }, story.Failure{
		Misconception: "waits-for-room",
		Happened:      "Post(4) blocked on a mailbox that already holds its limit of three messages.",
		Lesson:        "The sender may be an actor, which can't handle messages while it is blocked. If it is posting to its own mailbox, it deadlocks.", Read: "backpressure",
	})
	s.Note("", "Post(4): %v", err)
	mustClose(s, m)
	got := run(s, m)
	f := story.Failure{
		Happened: "A fourth message was posted to a mailbox that already held its limit of three.",
		Got:      fmt.Sprintf("%v, and Run handled %v", err, got), Want: "mailbox: full, and Run handled [1 2 3]",
		Lesson: "At the limit, Post must return ErrFull and queue nothing. Run must still handle the three messages that were " +
			"accepted.",
		Read: "backpressure",
	}
	handled := slices.Contains(got, any(4))
	switch {
	case err == nil && !handled && len(got) == 3:
		f.Misconception = "drops-without-a-word"
	case s.Is(err, mailbox.ErrFull) && !handled && len(got) == 3:
		return
	}
	s.Fatal(f)
}

func TestPost_RejectedMessageTakesNoRoom(t *testing.T) {
	s := story.Begin(t, "A sender that got ErrFull can retry once there is room.")
	m := mailbox.New(2)
	post(s, m, 1)
	post(s, m, 2)
	var first, retry error
	s.Returns(func() {
		first = errors.Join(s.Did("Post(3)", m.Post(3)), s.Did("Post(4)", m.Post(4)))
		m.Run(func(message any) {
			if message == 2 {
				retry = s.Did("while message 2 is being handled, Post(3)", m.Post(3))
				go m.Close() // in a goroutine, because TestClose_DoesNotWait covers a Close that blocks
			}
		})
	}, story.Failure{Happened: "A call to Post or Run never returned.", Lesson: "Post must never block, and Run must return after Close.", Read: "backpressure"})
	s.Need(retry, story.Failure{
		Misconception: "rejected-still-counts",
		Happened:      "A full mailbox rejected two messages. After the queue had emptied, it rejected the retry too.",
		Lesson:        "Only queued messages count toward the limit. Does a rejected message change your count?",
		Otherwise:     "Post must return ErrFull while the queue is at its limit, and accept messages again once it has room.",
		Read:          "backpressure",
	}.If(errors.Is(first, mailbox.ErrFull) && errors.Is(retry, mailbox.ErrFull)))
}

func TestPost_LimitExcludesCurrentMessage(t *testing.T) {
	s := story.Begin(t, "Only queued messages count toward the limit.")
	m := mailbox.New(4)
	for n := 1; n <= 3; n++ {
		post(s, m, n)
	}
	var handled []any
	started, release, ran := make(chan struct{}), make(chan struct{}), make(chan struct{})
	unblock := sync.OnceFunc(func() { close(release) })
	defer unblock()
	go func() {
		defer story.Done(ran)
		m.Run(func(message any) {
			if handled = append(handled, message); len(handled) == 1 {
				close(started)
				<-release
			}
		})
	}()
	s.Returns(func() { <-started }, story.Failure{Happened: "Three messages are queued, but Run handles none of them.", Lesson: "Run must call handle for each queued message.", Read: "handling-messages"})
	s.Note("", "message 1 is being handled, 2 and 3 are queued, and the limit is four")
	for n := 4; n <= 5; n++ {
		var err error
		s.Returns(func() { err = m.Post(n) }, story.Failure{
			Happened: "Post blocked while a handler was running.",
			Lesson:   "Post must never block. Check whether Run holds a lock that Post needs while it calls the handler.",
			Read:     "posting-a-message",
		})
		s.Note("", "Post(%d): %v", n, err)
		if err != nil {
			s.Fatal(story.Failure{
				Misconception: "who-is-served-still-waits",
				Happened: "Messages 4 and 5 were posted while message 1 was being handled. Together with 2 and 3, " +
					"that makes four queued messages, which is within the limit.",
				Got: fmt.Sprintf("Post(%d): %v", n, err), Want: "no error",
				Lesson: "A message that is being handled is no longer queued. Otherwise, with a limit of one, a " +
					"handler could never post to its own mailbox.",
				Otherwise: "Post must accept a message while fewer messages than the limit are waiting. The one being handled " +
					"doesn't count.",
				Read: "backpressure",
			}.If(n == 5 && errors.Is(err, mailbox.ErrFull)))
		}
	}
	unblock()
	mustClose(s, m)
	s.Returns(func() { <-ran }, story.Failure{
		Happened: "The mailbox is closed, but Run did not return.",
		Lesson: "Run must return once the mailbox is closed and empty. Check that Close wakes a Run that is waiting, and that Run " +
			"then leaves its loop.",
		Read: "handling-messages",
	})
	if want := []any{1, 2, 3, 4, 5}; !slices.Equal(handled, want) {
		s.Fatal(story.Failure{
			Misconception: "an-emptied-slice-is-another",
			Happened:      "Messages 4 and 5 were posted while Run was handling earlier messages.",
			Got:           handled, Want: want,
			Lesson:    "A message may have been overwritten before it was handled. Do two of your slices share a backing array?",
			Otherwise: "Run must handle every accepted message once, in the order in which they were posted.",
			Read:      "handling-messages",
		}.If(len(handled) == len(want) && !slices.Contains(handled, any(2))))
	}
}

func TestPost_LimitIncludesEveryWaitingMessage(t *testing.T) {
	s := story.Begin(t, "Every message that is waiting for its turn counts toward the limit.")
	m := mailbox.New(3)
	for n := 1; n <= 3; n++ {
		post(s, m, n)
	}
	started, release := make(chan struct{}), make(chan struct{})
	defer func() {
		close(release)
		go m.Close() // in a goroutine, because TestClose_DoesNotWait covers a Close that blocks
	}()
	var handlers atomic.Int64
	overlapped := make(chan struct{})
	go m.Run(func(any) {
		switch handlers.Add(1) {
		case 1:
			close(started)
		case 2:
			close(overlapped)
		}
		<-release
	})
	s.Returns(func() { <-started }, story.Failure{
		Happened: "Three messages are queued, but Run handles none of them.",
		Lesson:   "Run must call handle for each queued message.", Read: "handling-messages",
	})
	s.Note("", "message 1 is being handled, 2 and 3 are waiting, and the limit is three")

	var fourth, fifth error
	s.Returns(func() { fourth, fifth = m.Post(4), m.Post(5) }, story.Failure{
		Happened: "Post blocked while a handler was running.",
		Lesson:   "Post must never block, even when the mailbox is full.", Read: "backpressure",
	})
	if fourth != nil || fifth != nil {
		return
	}
	if !hang.Wait(overlapped, time.Second) { // a second handler may free the slot, which TestRun_HandlesOneAtATime reports
		s.Fatal(story.Failure{
			Misconception: "takes-a-batch",
			Happened:      "Post accepted messages 4 and 5 while 2 and 3 were still waiting, which exceeds the limit of three.",
			Got:           "Post(5): <nil>", Want: mailbox.ErrFull,
			Lesson: "A message counts toward the limit until its handler is called. Check the comparison with the limit, and " +
				"whether Run takes several messages at once.",
			Read: "backpressure",
		})
	}
}

func TestPost_FromHandler(t *testing.T) {
	s := story.Begin(t, "A handler can post to its own mailbox and close it.")
	m := mailbox.New(10)
	post(s, m, 3)
	var got []int
	s.Returns(func() {
		m.Run(func(message any) {
			n := message.(int)
			got = append(got, n)
			if n == 0 {
				go m.Close() // in a goroutine, because TestClose_DoesNotWait covers a Close that blocks
				return
			}
			_ = m.Post(n - 1)
		})
	}, story.Failure{
		Happened: "A handler posted to its own mailbox and then closed it, but Run did not return.",
		Lesson: "A handler may call Post and Close. Check that neither waits for Run, and that Run notices a Close that happened " +
			"during a handler.",
		Read: "posting-a-message",
	})
	if want := []int{3, 2, 1, 0}; !slices.Equal(got, want) {
		s.Fatal(story.Failure{
			Happened: "The handler counts down to 0 by posting the next number to its own mailbox.", Got: got, Want: want,
			Lesson: "Treat a message posted by the handler like any other.", Read: "posting-a-message",
		})
	}
}

func TestClose_DoesNotWait(t *testing.T) {
	s := story.Begin(t, "Close returns immediately, even if messages are still queued.")
	m := mailbox.New(10)
	post(s, m, "work")
	s.Returns(m.Close, story.Failure{
		Misconception: "close-waits-for-the-end",
		Happened:      "Close blocked on a mailbox with one queued message, before Run was called.",
		Lesson:        "A handler often closes its own mailbox. If Close waits for the handler while the handler waits for Close, they deadlock.", Read: "closing-the-mailbox",
	})
	s.Note("", "Close()")
	run(s, m)
}

func TestClose_QueuedMessagesAreHandled(t *testing.T) {
	s := story.Begin(t, "Messages accepted before Close are still handled.")
	m := mailbox.New(10)
	for n := 1; n <= 3; n++ {
		post(s, m, n)
	}
	mustClose(s, m)
	if got := run(s, m); len(got) != 3 {
		f := story.Failure{
			Happened: "Three messages were queued when the mailbox was closed.", Got: fmt.Sprintf("%d were handled", len(got)), Want: "all three",
			Lesson: "Post returned nil for these messages, so their senders expect them to be handled.", Read: "closing-the-mailbox",
		}
		if len(got) == 0 {
			f.Misconception = "drops-what-waits"
		}
		s.Fatal(f)
	}
}

func TestClose_RejectsLaterPosts(t *testing.T) {
	s := story.Begin(t, "Post returns ErrClosed immediately after Close.")
	m := mailbox.New(2)
	post(s, m, "last")
	mustClose(s, m)
	mustClose(s, m) // Close is idempotent
	run(s, m)
	for range 3 { // exceed the limit, in case Post queues them
		var err error
		s.Returns(func() { err = m.Post("late") }, story.Failure{
			Misconception: "blocks-after-the-stop",
			Happened:      "Post blocked after Run had returned.",
			Lesson:        "Nothing will ever receive this message, so return an error.", Read: "closing-the-mailbox",
		})
		s.Note("", "Post(late): %v", err)
		if errors.Is(err, mailbox.ErrClosed) {
			continue
		}
		f := story.Failure{
			Happened: "A message was posted after the mailbox was closed and Run had returned.", Got: err, Want: mailbox.ErrClosed,
			Lesson: "Returning nil promises that the message will be handled, but nothing is left to handle it.", Read: "closing-the-mailbox",
		}
		if err == nil {
			f.Misconception = "takes-what-nobody-handles"
		}
		s.Fatal(f)
	}
	m = mailbox.New(1)
	post(s, m, "first and last")
	mustClose(s, m)
	if err := m.Post("late"); !s.Is(err, mailbox.ErrClosed) {
		s.Fatal(story.Failure{
			Misconception: "full-comes-first",
			Happened:      "A message was posted to a mailbox that is both full and closed.",
			Got:           err, Want: mailbox.ErrClosed,
			Lesson:    "ErrFull invites the sender to retry later, but a retry can never succeed on a closed mailbox.",
			Otherwise: "After Close, Post must return ErrClosed, whether or not the mailbox is full.",
			Read:      "closing-the-mailbox",
		}.If(errors.Is(err, mailbox.ErrFull)))
	}
}

// Close can run between any two statements of Post. The test can't control the
// interleaving, so it repeats the race many times.
func TestClose_ConcurrentWithPost(t *testing.T) {
	s := story.Begin(t, "A message accepted concurrently with Close is still handled.")
	first := mailbox.New(1)
	post(s, first, "hello")
	mustClose(s, first)
	run(s, first)
	s.Note("", "Four senders post to a new mailbox while it is being closed")
	const senders = 4
	enough := make(chan struct{})
	go func() {
		defer close(enough)
		hang.Wait(t.Context().Done(), 300*time.Millisecond)
	}()
	for {
		select {
		case <-enough:
			return
		default:
		}
		m := mailbox.New(1000)
		var taken atomic.Int64
		handled := int64(0)
		s.Returns(func() {
			var all sync.WaitGroup
			for range senders {
				all.Go(func() {
					for {
						switch err := m.Post("hello"); {
						case err == nil:
							taken.Add(1)
						case !errors.Is(err, mailbox.ErrFull):
							return
						default:
							runtime.Gosched()
						}
					}
				})
			}
			m.Run(func(any) { handled++; m.Close() })
			all.Wait()
		}, story.Failure{Happened: "Four senders post until they get ErrClosed. A call to Post, Close or Run never returned.", Lesson: "Post and Close must not block, and Run must return after Close.", Read: "closing-the-mailbox"})
		if got := taken.Load(); got != handled {
			s.Fatal(story.Failure{
				Misconception: "looks-and-then-sends",
				Happened:      "The mailbox was closed while four senders were posting. Run returned without handling every accepted message.",
				Got:           fmt.Sprint(got-handled, " left unhandled"), Want: "none",
				Lesson: "Run must handle exactly the messages that Post accepted. Check whether Close can run between Post's " +
					"check and its append, and whether Run can return with messages still queued.",
				Otherwise: "Run handled more messages than Post accepted. A rejected message must never be handled, and an accepted " +
					"one only once.",
				Read: "closing-the-mailbox",
			}.If(got > handled))
		}
	}
}

// letter is a message that records its sender and its position in that sender's sequence.
type letter struct{ sender, number int }

// The mailbox is closed while fifty senders are posting.
func TestMailbox_ConcurrentSenders(t *testing.T) {
	s := story.Begin(t, "With fifty senders, every accepted message is handled exactly once and in its sender's order.")
	const senders, letters = 50, 20
	m := mailbox.New(senders * letters)
	first := m.Post(letter{})
	s.Need(s.Did("the first message", first), story.Failure{Happened: "Post rejected the first message.", Lesson: "Reject a message only if it doesn't fit.", Read: "posting-a-message"})
	taken := make([]int, senders)
	s.Returns(func() {
		var halfway, all sync.WaitGroup
		halfway.Add(senders)
		all.Go(func() { halfway.Wait(); m.Close() })
		for sender := range senders {
			all.Go(func() {
				for number := range letters {
					if number == letters/2 {
						halfway.Done()
					}
					if m.Post(letter{sender, number + 1}) == nil {
						taken[sender]++
					}
				}
			})
		}
		all.Wait()
	}, story.Failure{Happened: "The mailbox was closed while fifty senders were posting, and one of the calls never returned.", Lesson: "Post and Close must not block.", Read: "posting-a-message"})
	handled := make([]int, senders)
	for i, message := range drain(s, m) {
		l := message.(letter)
		if i == 0 && l == (letter{}) {
			continue
		}
		if handled[l.sender]++; l.number != handled[l.sender] {
			s.Fatal(story.Failure{
				Happened: fmt.Sprintf("Sender %d posted its messages in order.", l.sender+1),
				Got:      fmt.Sprintf("message %d was handled in position %d", l.number, handled[l.sender]), Want: "the order in which they were posted",
				Lesson: "Each sender relies on the order of its own messages.", Read: "handling-messages",
			})
		}
	}
	if !slices.Equal(handled, taken) {
		s.Fatal(story.Failure{
			Happened: "The mailbox was closed while fifty senders were posting.",
			Got:      fmt.Sprint("handled per sender: ", handled), Want: fmt.Sprint("accepted per sender: ", taken),
			Lesson: "Run must handle exactly the messages that Post accepted. Check whether Close can run between Post's check " +
				"and its append, and whether Run can return with messages still queued.",
			Read: "closing-the-mailbox",
		})
	}
}

// An accepted message has not necessarily been handled.
func TestLimitation_AcceptedIsNotHandled(t *testing.T) {
	s := story.Begin(t, "When Post returns nil, the message has been queued but not yet handled.")
	m := mailbox.New(10)
	post(s, m, "deposit 10")
	s.Note("", "if the process exits now, the deposit is lost, and the sender never finds out")
	mustClose(s, m)
	run(s, m)
}
