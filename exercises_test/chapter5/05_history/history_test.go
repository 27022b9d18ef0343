package history_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	history "github.com/protocluster/workshop/chapters/chapter5/05_history"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// ms returns n milliseconds.
func ms(n int) time.Duration { return time.Duration(n) * time.Millisecond }

func add(client string, n, start, end int) history.Op {
	return history.Op{Client: client, Add: n, Start: ms(start), End: ms(end)}
}

func read(client string, n, start, end int) history.Op {
	return history.Op{Client: client, Read: n, Start: ms(start), End: ms(end)}
}

// lost returns an Add that got no reply.
func lost(client string, n, start, end int) history.Op {
	op := add(client, n, start, end)
	op.Unknown = true
	return op
}

// possible fails the test unless Check accepts ops, both as given and reversed.
func possible(s *story.Story, ops []history.Op, f story.Failure) {
	tell(s, ops)
	reversed := slices.Clone(ops)
	slices.Reverse(reversed)
	for _, given := range [][]history.Op{ops, reversed} {
		var err error
		s.Returns(func() { err = history.Check(slices.Clone(given)) }, slow)
		f.Got, f.Want = err, "nil, because the history is linearizable"
		s.Need(s.Did("Check", err), f)
	}
}

// impossible fails the test unless Check rejects ops.
func impossible(s *story.Story, ops []history.Op, f story.Failure) {
	possible(s, []history.Op{add("ann", 1, 0, 10), read("ann", 1, 20, 30)}, story.Failure{
		Happened: "A client added 1 and then read 1.",
		Lesson: "The operations in their own order explain every read, so Check must return nil. Check how you apply an Add and " +
			"compare a read.",
		Read: "ordering-operations",
	})
	tell(s, ops)
	if err := s.Did("Check", history.Check(ops)); !s.Is(err, history.ErrImpossible) {
		f.Got, f.Want = err, history.ErrImpossible
		s.Fatal(f)
	}
}

// accepts reports whether Check accepts ops. Tests use it to tell similar mistakes apart.
func accepts(ops ...history.Op) bool { return history.Check(ops) == nil }

func tell(s *story.Story, ops []history.Op) {
	for _, op := range ops {
		s.Note("", "%v", op)
	}
}

var slow = story.Failure{
	Misconception: "tries-every-order",
	Happened:      "Check did not return within three seconds.",
	Lesson: "Check must finish quickly. Look for a loop that never ends, and check that you explore each state only once: many " +
		"orderings reach the same one.",
	Read: "pruning-the-search",
}

func TestCheck_AcceptsSequentialHistory(t *testing.T) {
	s := story.Begin(t, "A sequential history is accepted.")
	possible(s, []history.Op{add("ann", 2, 0, 10), read("bob", 2, 20, 30), add("bob", 3, 40, 50), read("ann", 5, 60, 70)}, story.Failure{
		Happened: "No operations overlap.",
		Lesson: "The operations in their own order explain every read, so Check must return nil. Check how you apply an Add and " +
			"compare a read.",
		Read: "ordering-operations",
	})
}

func TestCheck_LaterStartMayComeFirst(t *testing.T) {
	s := story.Begin(t, "Of two overlapping operations, the one that starts later may take effect first.")
	possible(s, []history.Op{add("ann", 1, 0, 100), read("bob", 0, 10, 90)}, story.Failure{
		Misconception: "in-the-order-of-the-start",
		Happened:      "ann sent her Add first, but bob's read reached the counter before it.",
		Lesson:        "The start time is only a lower bound on when an operation took effect.",
		Otherwise: "Operations that overlap may take effect in either order. Check must accept a history if any such order explains " +
			"every read.",
		Read: "ordering-operations",
	}.If(accepts(add("ann", 1, 0, 100), read("bob", 1, 10, 90))))
}

func TestCheck_LaterEndMayComeFirst(t *testing.T) {
	s := story.Begin(t, "Of two overlapping operations, the one that ends later may take effect first.")
	possible(s, []history.Op{add("ann", 1, 0, 100), read("bob", 1, 10, 90)}, story.Failure{
		Misconception: "in-the-order-of-the-end",
		Happened:      "ann's Add took effect immediately, but its reply was slow.",
		Lesson:        "The end time is only an upper bound on when an operation took effect.",
		Otherwise: "Operations that overlap may take effect in either order. Check must accept a history if any such order explains " +
			"every read.",
		Read: "ordering-operations",
	}.If(accepts(add("ann", 1, 0, 100), read("bob", 0, 10, 90))))
}

func TestCheck_UnknownAddMayApply(t *testing.T) {
	s := story.Begin(t, "An operation with no reply may have taken effect.")
	possible(s, []history.Op{lost("ann", 5, 0, 100), read("bob", 0, 200, 210), read("bob", 5, 300, 310)}, story.Failure{
		Misconception: "no-answer-is-a-no",
		Happened:      "ann timed out after 100ms. Her Add arrived after 250ms.",
		Lesson:        "A timeout doesn't show whether or when an operation took effect.",
		Otherwise:     "An Add without a reply may take effect at any time after it starts, or never. Check must accept both.",
		Read:          "operations-with-no-reply",
	}.If(!accepts(lost("ann", 5, 0, 100), read("bob", 5, 200, 210))))
}

func TestCheck_UnknownAddMayBeLost(t *testing.T) {
	s := story.Begin(t, "An operation with no reply may never take effect.")
	possible(s, []history.Op{lost("ann", 5, 0, 100), read("bob", 0, 200, 210), add("bob", 1, 220, 230), read("bob", 1, 300, 310)}, story.Failure{
		Misconception: "no-answer-is-a-yes",
		Happened:      "ann's Add was lost in transit.",
		Lesson:        "Also accept orderings in which the operation never happens.",
		Read:          "operations-with-no-reply",
	})
}

func TestCheck_RejectsStaleRead(t *testing.T) {
	s := story.Begin(t, "A stale read is rejected.")
	impossible(s, []history.Op{add("ann", 1, 0, 10), read("bob", 0, 20, 30)}, story.Failure{
		Misconception: "ignores-real-time",
		Happened:      "ann's Add was acknowledged, and then bob read the old value.",
		Lesson:        "Ordering bob before ann explains the values, but violates real-time order.",
		Otherwise: "Check must return ErrImpossible unless one order explains every read, and puts each operation after those that " +
			"ended before it started.",
		Read: "ordering-operations",
	}.If(!accepts(add("ann", 1, 0, 10), read("bob", 7, 20, 30))))
}

func TestCheck_RejectsReadGoingBackward(t *testing.T) {
	s := story.Begin(t, "Once a value has been read, a later read can't return an older one.")
	impossible(s, []history.Op{add("ann", 1, 0, 100), read("bob", 1, 10, 20), read("cid", 0, 30, 40)}, story.Failure{
		Misconception: "each-read-by-itself",
		Happened:      "While ann's Add was in flight, bob read 1, and then cid read 0.",
		Lesson:        "Each read is valid by itself, but one ordering has to explain both.",
		Otherwise: "Check must return ErrImpossible unless one order explains every read, and puts each operation after those that " +
			"ended before it started.",
		Read: "ordering-operations",
	}.If(!accepts(add("ann", 1, 0, 10), read("bob", 0, 20, 30), read("bob", 1, 40, 50))))
}

func TestCheck_RequiresSingleOrder(t *testing.T) {
	s := story.Begin(t, "All clients must observe the same order.")
	impossible(s, []history.Op{add("ann", 2, 0, 100), add("bob", 3, 0, 100), read("cid", 2, 10, 20), read("dan", 3, 30, 40)}, story.Failure{
		Misconception: "a-counter-only-grows",
		Happened:      "ann added 2 while bob added 3. cid read 2, and then dan read 3.",
		Lesson:        "cid's read puts ann before bob, and dan's puts bob before ann. After 2, the only possible value is 5.",
		Read:          "ordering-operations",
	})
}

func TestCheck_RejectsTemporarilyLostAdd(t *testing.T) {
	s := story.Begin(t, "An acknowledged Add must not be missing, even temporarily.")
	impossible(s, []history.Op{add("ann", 1, 0, 10), add("bob", 2, 0, 10), read("cid", 2, 20, 30), read("cid", 3, 40, 50)}, story.Failure{
		Misconception: "the-sum-is-right",
		Happened:      "Adds of 1 and 2 were acknowledged. Then cid read 2, and later read 3.",
		Lesson:        "The final value is correct, but a client may already have acted on the earlier read. Check every read.",
		Read:          "ordering-operations",
	})
}

func TestCheck_RejectsDoubleApply(t *testing.T) {
	s := story.Begin(t, "An operation takes effect at most once.")
	impossible(s, []history.Op{lost("ann", 5, 0, 100), read("bob", 10, 200, 210)}, story.Failure{
		Happened: "ann's Add of 5 got no reply, and then bob read 10.", Lesson: "The Add may have taken effect, but only once.", Read: "operations-with-no-reply",
	})
}

func TestCheck_RejectsReadFromFuture(t *testing.T) {
	s := story.Begin(t, "A read can't see an Add that starts after it ends.")
	impossible(s, []history.Op{read("bob", 1, 0, 10), add("ann", 1, 20, 30)}, story.Failure{
		Happened: "bob read 1 before ann sent her Add.", Lesson: "An operation can't take effect before it starts.", Read: "ordering-operations",
	})
	impossible(s, []history.Op{read("bob", 5, 0, 10), lost("ann", 5, 20, 30)}, story.Failure{
		Misconception: "no-answer-no-start",
		Happened:      "bob read 5 before ann sent her Add, which got no reply.",
		Lesson:        "An operation with an unknown outcome still can't take effect before it starts.",
		Read:          "operations-with-no-reply",
	})
}

func TestCheck_ScalesToFortyOperations(t *testing.T) {
	s := story.Begin(t, "Check is fast on about forty operations from four clients.")
	var ops []history.Op
	for n := range 9 {
		for _, client := range []string{"ann", "bob", "cid", "dan"} {
			ops = append(ops, add(client, 1, 100*n, 100*n+90))
		}
	}
	possible(s, slices.Concat(ops, []history.Op{read("eve", 36, 1000, 1010)}), story.Failure{
		Happened: "There were 36 Adds of 1.",
		Lesson: "The operations in their own order explain every read, so Check must return nil. Check how you apply an Add and " +
			"compare a read.",
		Read: "pruning-the-search",
	})
	var err error
	s.Returns(func() { err = history.Check(slices.Concat(ops, []history.Op{read("eve", 35, 1000, 1010)})) }, slow)
	if !s.Is(err, history.ErrImpossible) {
		s.Fatal(story.Failure{Happened: "There were 36 Adds of 1, and then eve read 35.", Got: err, Want: history.ErrImpossible, Lesson: "One Add was lost.", Read: "ordering-operations"})
	}
}

// Histories generated by a real counter are always linearizable.
func TestCheck_AcceptsGeneratedHistories(t *testing.T) {
	story.Seeds(t, 50, "Every history from a correct counter is accepted.", func(t *testing.T, s *story.Story, r *rand.Rand) {
		ops, value := []history.Op{}, 0
		for n := range 24 {
			at := 10*n + 5 // the linearization point, between the start and the end
			op := history.Op{Client: fmt.Sprint("client", n%4), Start: ms(max(0, at-r.IntN(25))), End: ms(at + r.IntN(25))}
			if r.IntN(2) == 0 {
				op.Add = 1 + r.IntN(3)
				op.Unknown = r.IntN(4) == 0
				if !op.Unknown || r.IntN(2) == 0 {
					value += op.Add
				}
			} else {
				op.Read = value
			}
			ops = append(ops, op)
		}
		r.Shuffle(len(ops), func(i, j int) { ops[i], ops[j] = ops[j], ops[i] })
		tell(s, ops)
		s.Need(s.Did("Check", history.Check(ops)), story.Failure{Happened: "This history came from a counter that executes one operation at a time.", Lesson: "Which ordering does your search skip?", Read: "ordering-operations"})
	})
}

func TestCheck_HandlesSixtyFourOperations(t *testing.T) {
	s := story.Begin(t, "Check handles a history of the maximum length, 64 operations.")
	var ops []history.Op
	for n := range 63 {
		ops = append(ops, add("ann", 1, 10*n, 10*n+5))
	}
	impossible(s, append(ops, read("bob", 62, 700, 710)), story.Failure{
		Misconception: "forty-is-the-most",
		Happened:      "There were 63 Adds of 1, and then bob read 62.",
		Lesson:        "A history may have up to 64 operations, and every one of them counts.",
		Otherwise: "Check must return ErrImpossible unless one order explains every read, and puts each operation after those that " +
			"ended before it started.",
		Read: "pruning-the-search",
	}.If(!accepts(ops[0], read("bob", 0, 700, 710))))
}

// Limitation: a linearizable history doesn't prove that the counter is correct.
func TestLimitation_UnobservedLoss(t *testing.T) {
	s := story.Begin(t, "A history reveals only what the clients observed.")
	possible(s, []history.Op{add("ann", 1, 0, 10), add("ann", 1, 20, 30)}, story.Failure{Happened: "The history contains no reads.", Lesson: "Without reads, nothing can contradict an ordering.", Read: "what-this-does-not-guarantee"})
	s.Note("", "the counter lost both Adds, and no client noticed")
}
