package actor

import "github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"

// A replyTracker is the value of [grains.ActivationKey]. It keeps the callers that a grain has left waiting, so it must learn
// which requests no longer depend on the actor. Any goroutine may call its methods.
type replyTracker interface {
	Answered(caller *PID)
	PassedOn(caller *PID)
}

// noteAnswered reports that the request of c has its reply.
func (c Context) noteAnswered() {
	if t, ok := c.cell.props.value.get(grains.ActivationKey{}).(replyTracker); ok {
		t.Answered(c.sender)
	}
}

// notePassedOn reports that the request of c has been forwarded or stashed, and so outlasts the actor.
func (c Context) notePassedOn() {
	if t, ok := c.cell.props.value.get(grains.ActivationKey{}).(replyTracker); ok {
		t.PassedOn(c.sender)
	}
}
