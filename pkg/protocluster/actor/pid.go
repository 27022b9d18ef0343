package actor

import (
	"strings"
	"sync/atomic"
)

// localAddress is the address in PIDs until a Transport is attached.
const localAddress = "local"

// futurePrefix is the prefix of the IDs under which futures are published.
const futurePrefix = "$future-"

// A PID is the address of an actor or a [Future]: a node and an ID on that node. A PID
// remains valid when its actor restarts. It may be stored, copied field by field, and
// sent in messages. Compare PIDs with [PID.Equal].
//
// A PID inside a message reaches another node with its Address and ID unchanged. Such a
// PID is unusable there if the actor was spawned before its system had an address, or if
// it belongs to a Future, which has no ID until it is published. In those cases, send
// NewPID(s.Address(), s.Publish(pid)), where s is the PID's system. The sender of a
// message is converted automatically.
type PID struct {
	Address string // the node's host:port; "" and "local" mean this system
	ID      string // unique on the node

	cell   atomic.Pointer[cell] `json:"-" remote:"-"` // the most recently resolved actor, which may have stopped
	future *Future              `json:"-" remote:"-"` // non-nil for a future's PID; never changes
}

// NewPID returns the PID of the actor with the given ID at address.
func NewPID(address, id string) *PID { return &PID{Address: address, ID: id} }

func (p *PID) String() string {
	switch {
	case p == nil:
		return "nobody"
	case p.future != nil:
		return p.Address + "/future"
	}
	return p.Address + "/" + p.ID
}

// Equal reports whether p and other refer to the same actor.
func (p *PID) Equal(other *PID) bool {
	if p == other || p == nil || other == nil {
		return p == other
	}
	return p.future == other.future && p.ID == other.ID && p.Address == other.Address
}

// pidKey is a comparable form of a PID. Equal PIDs have equal keys.
type pidKey struct {
	address, id string
	future      *Future
}

func (p *PID) key() pidKey {
	if p == nil {
		return pidKey{}
	}
	return pidKey{p.Address, p.ID, p.future}
}

// key returns the key of pid, treating all of s's own addresses as equal.
func (s *System) key(pid *PID) pidKey {
	key := pid.key()
	if c := cellOf(pid); c != nil && c.system == s || s.attachment.Load().local(key.address) {
		key.address = ""
	}
	return key
}

// isFuture reports whether p refers to a local or remote future, which accepts a single
// reply.
func (p *PID) isFuture() bool {
	return p != nil && (p.future != nil || strings.HasPrefix(p.ID, futurePrefix))
}

// FutureOf returns the future in this process that pid refers to, or nil.
func FutureOf(pid *PID) *Future {
	if pid == nil {
		return nil
	}
	return pid.future
}
