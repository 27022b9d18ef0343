package actor

import "github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"

// A replyTracker is the value of [grains.ActivationKey]. It keeps the callers that a grain has left waiting, so it must learn
// which requests no longer depend on the actor. Any goroutine may call its methods.
type replyTracker interface {
	Answered(caller *PID)
	PassedOn(caller *PID)
	OwesReplies() bool
}

// tracker returns the replyTracker of c, or nil.
func (c *cell) tracker() replyTracker {
	t, _ := c.props.value.get(grains.ActivationKey{}).(replyTracker)
	return t
}

func (c *cell) owesReplies() bool { return c.tracksReplies.Load() && c.tracker().OwesReplies() }

// notePassedOn reports that the request of c has been forwarded or stashed, and so outlasts the actor.
func (c Context) notePassedOn() {
	if t := c.cell.tracker(); t != nil {
		t.PassedOn(c.sender)
	}
}
