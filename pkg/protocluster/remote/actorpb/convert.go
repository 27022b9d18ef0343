package actorpb

import "github.com/protocluster/workshop/pkg/protocluster/actor"

// NewPID converts pid to a message that other nodes can use. If pid belongs to s, the
// result has the current address of s, so call NewPID after the node has started. Futures
// and actors that were spawned before then are converted correctly. NewPID returns nil if
// pid is nil.
func NewPID(s *actor.System, pid *actor.PID) *PID {
	if pid == nil {
		return nil
	}
	address := pid.Address
	if address == "" || address == "local" {
		address = s.Address()
	}
	return &PID{Address: address, Id: s.Publish(pid)}
}

// AsPID converts x to an [actor.PID]. It returns nil if x is nil.
func (x *PID) AsPID() *actor.PID {
	if x == nil {
		return nil
	}
	return actor.NewPID(x.GetAddress(), x.GetId())
}
