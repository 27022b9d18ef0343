package first_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	first "github.com/protocluster/workshop/chapters/chapter1/01_first"
	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// fixture is the test fixture: an actor system in which to spawn greeters.
type fixture struct {
	t      *testing.T
	s      *story.Story
	system *actor.System
}

func open(t *testing.T, s *story.Story) *fixture {
	t.Helper()
	r := &fixture{t, s, actor.NewSystem(actor.WithLogger(s.Logger()))}
	t.Cleanup(func() { _ = r.system.Shutdown(context.WithoutCancel(t.Context())) })
	return r
}

func (r *fixture) greeter() *actor.PID {
	return r.system.Spawn(actor.PropsFromProducer(func() actor.Actor { return &first.Greeter{} }))
}

// sayHello sends a Hello from name to a greeter and returns the reply.
func (r *fixture) sayHello(name string, to *actor.PID) first.Greeting {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), time.Second)
	defer cancel()
	reply, err := r.system.Ask(ctx, to, first.Hello{Name: name})
	return r.greeting(name, reply, err)
}

// greeting returns reply as a Greeting. It fails the test if there was no reply or the
// reply has another type.
func (r *fixture) greeting(name string, reply any, err error) first.Greeting {
	r.t.Helper()
	r.s.Need(err, story.Failure{
		Misconception: "answers-nobody",
		Happened:      fmt.Sprintf("%s sent a Hello and received no reply within a second.", name),
		Got:           "no reply", Want: "a Greeting",
		Lesson: "Every Hello needs a reply. Check that a case matches the value first.Hello, not a pointer, and that it calls " +
			"ctx.Respond.",
		Read: "the-reply",
	})
	greeting, ok := reply.(first.Greeting)
	if ok && greeting == (first.Greeting{}) {
		r.s.Need(todo.Error("1.1"), story.Failure{Read: "what-to-write"}) // the stub replies with a zero Greeting
	}
	if !ok {
		f := story.Failure{
			Happened: fmt.Sprintf("%s sent a Hello, and the reply has the wrong type.", name),
			Got:      fmt.Sprintf("%T", reply), Want: "first.Greeting",
			Lesson: "The caller checks the type of the reply, just as you check the type of a message.", Read: "the-reply",
		}
		if _, pointer := reply.(*first.Greeting); pointer {
			f.Misconception = "a-pointer-will-do"
		}
		r.s.Fatal(f)
	}
	return greeting
}

func TestGreeter_RepliesToHello(t *testing.T) {
	story.Bubble(t, "The greeter replies to each Hello with the sender's name.", func(t *testing.T, s *story.Story) {
		r := open(t, s)
		greeter := r.greeter()
		for _, name := range []string{"Ann", "Bob"} {
			got := r.sayHello(name, greeter)
			s.Note("", "%s sends a Hello and receives %q", name, got.Text)
			if want := "Hello, " + name + "!"; got.Text != want {
				f := story.Failure{
					Happened: fmt.Sprintf("%s sent a Hello, but the greeting doesn't include the name.", name), Got: got.Text, Want: want,
					Lesson: "The name is a field of the message.", Read: "the-reply",
				}
				if strings.Contains(got.Text, name) {
					f.Happened, f.Lesson = fmt.Sprintf("%s sent a Hello, and the greeting has the wrong text.", name), "Compare the two strings character by character."
				}
				s.Fatal(f)
			}
		}
	})
}

func TestGreeter_CountsGreetings(t *testing.T) {
	story.Bubble(t, "Greetings are numbered 1, 2, 3 and so on, no matter who receives them.", func(t *testing.T, s *story.Story) {
		r := open(t, s)
		greeter := r.greeter()
		var got []int
		for _, name := range []string{"Ann", "Bob", "Ann"} {
			got = append(got, r.sayHello(name, greeter).Number)
			s.Note("", "%s is number %d", name, got[len(got)-1])
		}
		if slices.Equal(got, []int{1, 2, 3}) {
			return
		}
		f := story.Failure{
			Happened: "Ann, Bob and then Ann again each sent a Hello.", Got: got, Want: []int{1, 2, 3},
			Lesson: "Increment the count for each Hello, before you reply.", Read: "counting-greetings",
		}
		switch fmt.Sprint(got) {
		case "[0 1 2]":
			f.Misconception, f.Lesson = "answers-before-it-counts", "The reply is sent as soon as you call Respond. What is the count at that point?"
		case "[1 1 1]":
			f.Misconception, f.Lesson = "a-copy-counts", "The count was reset between Ann's message and Bob's. Where is the count stored, and how long does that variable live?"
		case "[2 3 4]":
			f.Misconception, f.Lesson = "every-message-counts", "The actor received another message before Ann's Hello. Check that you count only greetings."
		case "[1 1 2]":
			f.Misconception, f.Lesson = "a-count-for-each-guest", "The count belongs to the greeter. It is the total number of greetings so far, across all guests."
		case "[1 2 2]":
			f.Misconception, f.Lesson = "counts-names", "Ann sent two messages, so she was greeted twice. Both greetings count."
		default:
			if got[0] > 2 && got[2] == got[0]+2 {
				f.Lesson = "Ann is this greeter's first guest, but earlier tests used other greeters. Do they share a count?"
			}
		}
		s.Fatal(f)
	})
}

func TestGreeter_CountIsPerActor(t *testing.T) {
	story.Bubble(t, "Each greeter has its own count.", func(t *testing.T, s *story.Story) {
		r := open(t, s)
		one, two := r.greeter(), r.greeter()
		before := r.sayHello("Ann", one).Number
		after := r.sayHello("Ann", one).Number
		other := r.sayHello("Bob", two).Number
		s.Note("", "the first greeter greets Ann twice, then the second greets Bob")
		if after-before == 1 && other == after+1 {
			s.Fatal(story.Failure{
				Misconception: "counts-in-a-global",
				Happened:      "Bob was the first guest of a new greeter.", Got: fmt.Sprint("number ", other), Want: "number 1",
				Lesson: "An actor's state belongs to that actor alone. A package-level variable is shared by every actor.", Read: "counting-greetings",
			})
		}
	})
}

func TestGreeter_ConcurrentCallers(t *testing.T) {
	story.Bubble(t, "Fifty concurrent guests each get a different number from 1 to 50.", func(t *testing.T, s *story.Story) {
		r := open(t, s)
		greeter := r.greeter()
		var numbers []int
		var people sync.WaitGroup
		answers, errs := make([]any, 50), make([]error, 50)
		for n := range 50 {
			people.Go(func() {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				answers[n], errs[n] = r.system.Ask(ctx, greeter, first.Hello{Name: fmt.Sprint("guest ", n+1)})
			})
		}
		people.Wait()
		for n := range 50 {
			numbers = append(numbers, r.greeting(fmt.Sprint("Guest ", n+1), answers[n], errs[n]).Number)
		}
		slices.Sort(numbers)
		for i, number := range numbers {
			if number != numbers[0]+i {
				s.Fatal(story.Failure{
					Happened: "Fifty guests sent a Hello concurrently.",
					Got:      fmt.Sprint(numbers), Want: "fifty consecutive numbers",
					Lesson: "Each guest must get a different number. Check that Receive updates the count itself, not in another " +
						"goroutine.",
					Read: "counting-greetings",
				})
			}
		}
	})
}

func TestGreeter_GreetsInOrder(t *testing.T) {
	story.Bubble(t, "Guests are greeted in the order their messages arrive.", func(t *testing.T, s *story.Story) {
		r := open(t, s)
		for range 20 {
			greeter := r.greeter()
			var answers []*actor.Future
			for n := range 50 {
				answers = append(answers, r.system.RequestFuture(greeter, first.Hello{Name: fmt.Sprint("guest ", n+1)}, time.Second))
			}
			last := 0
			for n, answer := range answers {
				reply, err := answer.Result()
				guest := fmt.Sprint("Guest ", n+1)
				number := r.greeting(guest, reply, err).Number
				if number < last {
					s.Fatal(story.Failure{
						Misconception: "a-goroutine-for-each",
						Happened:      "Fifty messages were sent in order. " + guest + " was greeted ahead of an earlier guest.",
						Got:           fmt.Sprint("number ", number), Want: fmt.Sprintf("more than %d, the previous guest's number", last),
						Lesson: "An actor receives its messages in order, one at a time. What else could be deciding the order in your code?", Read: "message-order",
					})
				}
				last = number
			}
		}
	})
}

// The count does not survive the actor.
func TestLimitation_StateIsLostWhenActorStops(t *testing.T) {
	story.Bubble(t, "An actor's state is lost when the actor stops.", func(t *testing.T, s *story.Story) {
		r := open(t, s)
		greeter := r.greeter()
		s.Note("", "Ann is number %d", r.sayHello("Ann", greeter).Number)
		if err := r.system.StopAndWait(t.Context(), greeter); err != nil {
			s.Fatal(story.Failure{Happened: "The greeter did not stop.", Got: err, Lesson: "Receive must return.", Read: "what-this-does-not-guarantee"})
		}
		s.Note("", "the greeter stops, and a new one starts")
		s.Note("", "Ann is number %d", r.sayHello("Ann", r.greeter()).Number)
	})
}
