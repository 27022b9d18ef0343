package counter_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	counter "github.com/protocluster/workshop/chapters/chapter1/02_counter"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// fixture is the test fixture: an actor system in which to spawn banks.
type fixture struct {
	t      *testing.T
	s      *story.Story
	system *actor.System
}

func open(t *testing.T, s *story.Story) *fixture {
	t.Helper()
	w := &fixture{t, s, actor.NewSystem(actor.WithLogger(s.Logger()))}
	t.Cleanup(func() { _ = w.system.Shutdown(context.WithoutCancel(t.Context())) })
	return w
}

func (w *fixture) bank(options ...actor.PropsOption) *actor.PID {
	return w.system.Spawn(actor.PropsFromProducer(func() actor.Actor { return counter.New() }, options...))
}

// ask sends message to bank and returns the reply. If none arrives, it fails the test
// with f, or with a default failure if f is zero.
func (w *fixture) ask(bank *actor.PID, message any, f story.Failure) any {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Second)
	defer cancel()
	reply, err := w.system.Ask(ctx, bank, message)
	if f.Happened == "" {
		f = story.Failure{
			Happened: fmt.Sprintf("A bank received %T and did not reply within a second.", message),
			Got:      "no reply", Want: "a reply",
			Lesson: "Every Add and Counts needs a reply from ctx.Respond. Check that each has a case for a value, not a pointer, " +
				"and that the handler doesn't panic or block.",
			Read: "what-to-write",
		}
	}
	w.s.Need(err, f)
	return reply
}

// add adds n to the named counter and returns its new value.
func (w *fixture) add(bank *actor.PID, name string, n int) int {
	w.t.Helper()
	reply := w.ask(bank, counter.Add{Name: name, N: n}, story.Failure{})
	value, ok := reply.(int)
	if !ok {
		w.s.Fatal(story.Failure{Happened: "The reply to Add is not an int.", Got: fmt.Sprintf("%T", reply), Want: "int", Lesson: "Reply with the counter's new value.", Read: "what-to-write"})
	}
	return value
}

// counts returns all of a bank's counters.
func (w *fixture) counts(bank *actor.PID, f story.Failure) map[string]int {
	w.t.Helper()
	reply := w.ask(bank, counter.Counts{}, f)
	all, ok := reply.(map[string]int)
	if !ok {
		w.s.Fatal(story.Failure{Happened: "The reply to Counts is not a map[string]int.", Got: fmt.Sprintf("%T", reply), Want: "map[string]int", Lesson: "The caller checks the type of the reply.", Read: "what-to-write"})
	}
	return all
}

func TestAdd_RepliesWithNewValue(t *testing.T) {
	story.Bubble(t, "The reply to Add is the counter's new value.", func(t *testing.T, s *story.Story) {
		w := open(t, s)
		bank := w.bank()
		w.add(bank, "coffee", 40)
		first := w.add(bank, "tea", 3)
		second := w.add(bank, "tea", 2)
		third := w.add(bank, "tea", -4)
		s.Note("", "tea: adding 3 returns %d, adding 2 returns %d, adding -4 returns %d", first, second, third)
		if first == 3 && second == 5 && third == 1 {
			return
		}
		f := story.Failure{
			Happened: "The test added 3, then 2, then -4 to tea.", Got: []int{first, second, third}, Want: []int{3, 5, 1},
			Lesson: "Each name has its own counter, which starts at 0.", Read: "what-to-write",
		}
		switch {
		case first == 0 && second == 3 && third == 5:
			f.Misconception, f.Lesson = "answers-before-it-applies", "Each reply holds the value from before the addition. Update the counter first."
		case first == 1 && second == 2 && third == 3:
			f.Misconception, f.Lesson = "every-add-is-one", "The amount to add is in the message."
		}
		s.Fatal(f)
	})
}

func TestAdd_NoLostUpdates(t *testing.T) {
	story.Bubble(t, "No update is lost when fifty senders add concurrently.", func(t *testing.T, s *story.Story) {
		w := open(t, s)
		bank := w.bank()
		before := w.add(bank, "tea", 0)
		var people sync.WaitGroup
		for range 50 {
			people.Go(func() {
				for range 20 {
					w.system.Send(bank, counter.Add{Name: "tea", N: 3})
				}
			})
		}
		people.Wait()
		if got := w.add(bank, "tea", 0) - before; got != 3000 {
			s.Fatal(story.Failure{
				Happened: "Fifty senders each added 3 to tea twenty times.",
				Got:      got, Want: 3000,
				Lesson: "Every Add must count once. Check that Receive stores the new value itself, not in another goroutine.",
				Read:   "private-state",
			})
		}
	})
}

func TestCounts_ReturnsCopy(t *testing.T) {
	story.Bubble(t, "Modifying the map returned by Counts does not affect the bank.", func(t *testing.T, s *story.Story) {
		w := open(t, s)
		bank := w.bank()
		w.add(bank, "tea", 3)
		mine := w.counts(bank, story.Failure{})
		if len(mine) != 1 || mine["tea"] == 0 {
			f := story.Failure{Happened: "Only tea was added to this bank.", Got: mine, Want: "a map that contains only tea", Lesson: "Reply to Counts with all of the bank's counters.", Read: "replying-with-a-copy"}
			if len(mine) > 1 {
				f.Lesson, f.Read = "Earlier tests used other banks. Do they share a map with this one?", "private-state"
			}
			s.Fatal(f)
		}
		mine["sugar"] = 100
		s.Note("", `the caller writes "sugar: 100" to the map it received`)
		if got := w.add(bank, "sugar", 1); got >= 100 {
			s.Fatal(story.Failure{
				Misconception: "returns-its-own-map",
				Happened:      "A caller wrote to the map it had received from the bank, then added 1 to sugar for the first time.", Got: got, Want: 1,
				Lesson: "Sending a map doesn't copy it. The caller and the actor now share one map without any synchronization, which is a data race.", Read: "replying-with-a-copy",
			})
		}
	})
}

func TestCounts_ReturnsNewCopyEachTime(t *testing.T) {
	story.Bubble(t, "Each reply to Counts is a separate map.", func(t *testing.T, s *story.Story) {
		w := open(t, s)
		bank := w.bank()
		w.add(bank, "tea", 3)
		anns := w.counts(bank, story.Failure{})
		anns["sugar"] = 100
		left := maps.Clone(anns)
		s.Note("", `Ann requests the counts and writes "sugar: 100" to her map`)
		bobs := w.counts(bank, story.Failure{})
		s.Note("", "Bob requests the counts")
		if bobs["sugar"] != 0 {
			s.Fatal(story.Failure{
				Misconception: "one-copy-for-all",
				Happened:      "Bob's map contains the entry that Ann wrote to hers.", Got: bobs, Want: "no sugar",
				Lesson: "A copy that is given to two callers is shared state again.", Read: "replying-with-a-copy",
			})
		}
		if !maps.Equal(anns, left) {
			s.Fatal(story.Failure{
				Misconception: "fills-one-copy-anew",
				Happened:      "Ann's map changed when Bob requested the counts.", Got: anns, Want: fmt.Sprint(left, ", unchanged"),
				Lesson: "Once you send a value, it belongs to the receiver. The bank must not write to it again.", Read: "replying-with-a-copy",
			})
		}
	})
}

func TestCounts_EmptyMapIsWritable(t *testing.T) {
	story.Bubble(t, "The caller may modify the reply to Counts, even if the bank is empty.", func(t *testing.T, s *story.Story) {
		w := open(t, s)
		if w.counts(w.bank(), story.Failure{}) == nil {
			s.Fatal(story.Failure{
				Misconception: "nil-is-an-empty-map",
				Happened:      "A new bank was asked for its counts.", Got: "a nil map", Want: "an empty map",
				Lesson: "Writing to a nil map panics, and maps.Clone of a nil map is nil. Create the map in New.", Read: "private-state",
			})
		}
	})
}

func TestBank_DoesNotShareCounters(t *testing.T) {
	story.Bubble(t, "Banks do not share counters.", func(t *testing.T, s *story.Story) {
		w := open(t, s)
		one, two := w.bank(), w.bank()
		w.add(one, "honey", 3)
		s.Note("", "3 is added to honey in the first bank")
		if got := w.counts(two, story.Failure{}); got["honey"] != 0 {
			s.Fatal(story.Failure{
				Misconception: "one-map-for-all",
				Happened:      "The second bank has a honey counter, although honey was added only to the first.", Got: got, Want: "no honey",
				Lesson: "State shared between two actors needs a lock again, and prevents them from running on different machines.", Read: "private-state",
			})
		}
	})
}

// inbox records the messages that a bank receives, other than Counts.
type inbox struct {
	mu       sync.Mutex
	messages []string // guarded by mu
}

func (in *inbox) record(next actor.ReceiveFunc) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		if _, ok := ctx.Message().(counter.Counts); !ok {
			in.mu.Lock()
			in.messages = append(in.messages, describe(ctx.Message()))
			in.mu.Unlock()
		}
		next(ctx)
	}
}

// describe returns the type of a message, or all of an Add. Another message may refer to memory that its sender still uses.
func describe(message any) string {
	if add, ok := message.(counter.Add); ok {
		return fmt.Sprintf("%#v", add)
	}
	return fmt.Sprintf("a %T", message)
}

// take lists the messages since the previous call. It sorts them, because a bank pours in any order.
func (in *inbox) take() string {
	in.mu.Lock()
	defer in.mu.Unlock()
	messages := in.messages
	in.messages = nil
	slices.Sort(messages)
	return strings.Join(messages, " and ")
}

func TestPour_MovesAllCounters(t *testing.T) {
	story.Bubble(t, "Pour moves every counter to the other bank and leaves the source empty.", func(t *testing.T, s *story.Story) {
		w := open(t, s)
		var received inbox
		from, into := w.bank(), w.bank(actor.WithReceiverMiddleware(received.record))
		tea, more, milk := w.add(from, "tea", 3), w.add(into, "tea", 5), w.add(from, "milk", -2)
		received.take()
		w.system.Send(from, counter.Pour{Into: into})
		left := w.counts(from, story.Failure{})
		got := w.counts(into, story.Failure{})
		s.Note("", "after Pour, the source has %v and the destination has %v", left, got)
		want := map[string]int{"tea": tea + more, "milk": milk}
		if len(left) == 0 && maps.Equal(got, want) {
			again := w.ask(from, counter.Add{Name: "milk", N: 1}, story.Failure{
				Happened: "After Pour emptied a bank, the test added 1 to milk, and the bank did not reply.",
				Lesson:   "An emptied bank must still reply. Check whether Pour leaves a nil map, because writing to one panics.",
				Read:     "pour",
			})
			s.Note("", "adding 1 to milk in the emptied bank returns %v", again)
			if again != 1 {
				s.Fatal(story.Failure{Happened: "After Pour emptied a bank, the test added 1 to milk.", Got: again, Want: 1, Lesson: "The counters of an emptied bank start again at 0.", Read: "pour"})
			}
			return
		}
		poured := received.take()
		f := story.Failure{
			Happened: fmt.Sprintf("A bank with tea and milk was poured into a bank with tea, which received %s.", cmp.Or(poured, "nothing")),
			Got:      fmt.Sprintf("%v and %v", left, got), Want: fmt.Sprintf("map[] and %v", want),
			Lesson: "The other bank must get an Add for each counter, and yours must end up empty. " +
				"Compare the types and values of what it received with the cases in Receive.",
			Read: "pour",
		}
		switch {
		case len(left) == 2 && left["tea"] == tea && maps.Equal(got, want):
			f.Misconception, f.Lesson = "keeps-what-it-poured", "The same tea is now counted in both banks."
		case len(left) == 0 && maps.Equal(got, map[string]int{"tea": tea + more}):
			f.Misconception, f.Lesson = "pours-only-the-positive", "The milk counter was negative, and it disappeared. Move every counter, whatever its value."
		case len(left) == 0 && poured == "":
			f.Misconception, f.Lesson = "an-assignment-copies", "The counters left one bank but never reached the other. Check where you send them, and what is in your map when you loop over it."
		}
		s.Fatal(f)
	})
}

func TestPour_HasNoReply(t *testing.T) {
	story.Bubble(t, "A bank doesn't reply to Pour.", func(t *testing.T, s *story.Story) {
		w := open(t, s)
		bank := w.bank()
		w.add(bank, "tea", 3)
		if reply, err := w.system.RequestFuture(bank, counter.Pour{Into: w.bank()}, time.Second).Result(); err == nil {
			s.Fatal(story.Failure{
				Misconception: "confirms-the-pour",
				Happened:      "The bank replied to a Pour.", Got: fmt.Sprintf("%#v", reply), Want: "no reply",
				Lesson: "A reply would suggest that the counters have arrived, but the other bank may not have handled them yet.", Read: "what-to-write",
			})
		}
	})
}

func TestPour_MutualPourDoesNotDeadlock(t *testing.T) {
	story.Bubble(t, "Two banks that pour into each other concurrently do not deadlock.", func(t *testing.T, s *story.Story) {
		w := open(t, s)
		var pouring sync.WaitGroup // makes both banks start pouring before either can finish
		pouring.Add(2)
		together := actor.WithReceiverMiddleware(func(next actor.ReceiveFunc) actor.ReceiveFunc {
			return func(ctx actor.Context) {
				if _, pour := ctx.Message().(counter.Pour); pour {
					pouring.Done()
					pouring.Wait()
				}
				next(ctx)
			}
		})
		one, two := w.bank(together), w.bank(together)
		w.add(one, "tea", 3)
		w.add(two, "milk", 2)
		w.system.Send(one, counter.Pour{Into: two})
		w.system.Send(two, counter.Pour{Into: one})
		s.Note("", "each bank receives a Pour into the other")
		f := story.Failure{
			Misconception: "locks-and-asks",
			Happened:      "Two banks were told to pour into each other, then one of them was asked for its counts.",
			Got:           "no reply within a second", Want: "its counts",
			Lesson: "The bank must keep replying. Check whether Pour waits for the other bank: two actors that wait for each " +
				"other deadlock.",
			Read: "avoiding-deadlock",
		}
		begin := time.Now()
		w.counts(one, f)
		w.counts(two, f)
		if waited := time.Since(begin); waited > 0 { // sending takes no virtual time
			f.Misconception, f.Got, f.Want = "waits-for-a-while", fmt.Sprint("a reply after ", waited), "an immediate reply"
			f.Lesson = "An actor can't handle messages while it waits. A timeout breaks the deadlock, but then you " +
				"don't know whether the other bank received the tea."
			s.Fatal(f)
		}
	})
}

// Replies from two actors are not a consistent snapshot.
func TestLimitation_NoSnapshotAcrossActors(t *testing.T) {
	story.Bubble(t, "Each bank's reply is correct, but their sum may be wrong.", func(t *testing.T, s *story.Story) {
		w := open(t, s)
		one, two := w.bank(), w.bank()
		w.add(one, "tea", 5)
		before := w.counts(one, story.Failure{})["tea"]
		s.Note("", "a caller adds up all the tea: the first bank reports %d", before)
		w.system.Send(one, counter.Pour{Into: two})
		w.counts(one, story.Failure{}) // wait until the Pour has been handled
		s.Note("", "the tea is poured into the second bank")
		after := w.counts(two, story.Failure{})["tea"]
		s.Note("", "the second bank reports %d, for a total of %d", after, before+after)
	})
}
