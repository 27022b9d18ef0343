package supervision_test

import (
	"fmt"
	"strings"

	supervision "github.com/protocluster/workshop/chapters/chapter2/03_supervision"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// clerk is an actor that sums the numbers it receives. It panics on "boom" and "hiccup".
type clerk struct {
	s              *story.Story
	child          *supervision.Child
	sum            int      // the current instance's sum
	made           int      // the number of instances created
	log            []string // handled messages; "2:Started" means that instance 2 handled Started
	failStarts     int      // the number of upcoming instances that panic in Started
	failRestarting bool     // whether instances panic in Restarting

	crashed    bool // whether a panic escaped from Handle
	overlapped bool // whether an instance handled a message after its replacement was created

	reason error // the error from the last message
}

func newClerk(s *story.Story, name string) *clerk {
	c := &clerk{s: s}
	c.child = &supervision.Child{Name: name, Produce: c.produce}
	c.child.Instance = c.produce()
	return c
}

func (c *clerk) produce() supervision.Instance {
	c.made++
	number, sum := c.made, 0
	return func(message any) {
		what := strings.TrimPrefix(fmt.Sprintf("%T", message), "*actor.")
		switch m := message.(type) {
		case int:
			what = fmt.Sprint(m)
			sum += m
		case string:
			what = m
		}
		c.log = append(c.log, fmt.Sprint(number, ":", what))
		c.s.Note(c.child.Name, "instance %d handles %s", number, what)
		c.sum, c.overlapped = sum, c.overlapped || number != c.made
		_, started := message.(*actor.Started)
		if started && c.failStarts > 0 {
			c.failStarts--
			panic("the file is locked")
		}
		if _, restarting := message.(*actor.Restarting); restarting && c.failRestarting {
			panic("cannot close the file")
		}
		if what == "boom" || what == "hiccup" {
			panic(what)
		}
	}
}

// history returns the log as one string.
func (c *clerk) history() string { return strings.Join(c.log, " ") }

// start delivers Started to the child and fails the test on an error.
func (c *clerk) start(by *supervision.Supervisor) {
	_, err := by.Handle(c.child, &actor.Started{})
	c.s.Need(err, story.Failure{Happened: "The child handled Started successfully, but Handle returned an error.", Lesson: "Return an error only if the child panics.", Read: "restarting-a-child"})
}

// handle delivers message to the child and describes the outcome.
func (c *clerk) handle(by *supervision.Supervisor, message any) (outcome string) {
	defer func() {
		if v := recover(); v != nil {
			c.s.Note(c.child.Name, "crashes its supervisor")
			c.crashed = true
			outcome = fmt.Sprint("the supervisor panicked: ", v)
		}
	}()
	var d actor.Directive
	if d, c.reason = by.Handle(c.child, message); c.reason == nil {
		return "fine"
	}
	outcome = map[actor.Directive]string{
		actor.DirectiveRestart: "restarted", actor.DirectiveResume: "resumed", actor.DirectiveStop: "stopped", actor.DirectiveEscalate: "escalated",
	}[d]
	c.s.Note(c.child.Name, "is %s", outcome)
	return outcome
}
