package stored

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// An activation that has to move first stays for its slow calls: the posted and scheduled calls in grain.Await. So that the stay
// ends, further ones are held back until the move. That must happen before their method runs, because a method may take something
// that its work releases. A method therefore counts as slow once this process has seen it await.

// A methodKey identifies a method. The name is empty for a call that selects its method by the type of its message.
type methodKey struct{ name, messageType string }

func (i *instance) stayer() grains.Stayer { return hostOf(i.home).(grains.Stayer) }

func newSlowCall(ctx actor.Context) *grains.SlowCall {
	return &grains.SlowCall{Method: ctx.Method(), ID: ctx.Header(grains.MessageID), Began: time.Now()}
}

// method returns the method of r, which is a posted or scheduled call.
func (r *request) method() methodKey {
	key := methodKey{name: r.ctx.Method()}
	if key.name == "" && r.posted != nil {
		key.messageType = r.posted.Payload.Type
	}
	return key
}

// admitCall reports whether the method of a posted or scheduled call may run on this activation. If it is slow, a move waits
// for it until endCall.
func (i *instance) admitCall(r *request) bool {
	if _, slow := i.slowMethods.Load(r.method()); !slow {
		return true
	}
	if call := newSlowCall(r.ctx); i.stayer().AdmitCall(call) {
		r.slow = call
	}
	return r.slow != nil
}

// noteSlow records that a posted or scheduled call has reached grain.Await.
func (i *instance) noteSlow(r *request) {
	if r.slow == nil {
		i.slowMethods.Store(r.method(), true)
		r.slow = newSlowCall(r.ctx)
		i.stayer().BeginCall(r.slow)
	}
}

// endCall keeps a move from waiting any longer for r.
func (i *instance) endCall(r *request) {
	if r.slow != nil {
		i.stayer().EndCall(r.slow)
		r.slow = nil
	}
}

// endSlowCall lets a move go ahead if the step was the last of a slow call.
func (x *sealing) endSlowCall() {
	if !x.facts.Pending && x.facts.End != commit.Saving {
		x.endCall(x.step.request)
	}
}

// stranded reports whether r is a slow call that has needed a grain while all of that grain's hosts were leaving.
func (r *request) stranded() bool { return r.slow != nil && r.slow.Stranded.Load() }
