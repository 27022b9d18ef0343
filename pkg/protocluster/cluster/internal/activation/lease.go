package activation

import "github.com/protocluster/workshop/pkg/protocluster/actor"

// A Guard decides whether an actor may handle a message or send a reply. The contract is in actor/leasecheck.go.
type Guard interface {
	Admit(self *actor.PID) bool
}

// A Lease is the permission under which activations of strict kinds run.
type Lease struct {
	Guard Guard                   // consulted before each message
	Check func(id Identity) error // returns an error if id may not start now
}
