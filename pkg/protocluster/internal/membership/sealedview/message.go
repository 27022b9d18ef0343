package sealedview

import "time"

// Messages between nodes. Any of them may be lost, delayed, duplicated or reordered.
type (
	// Renew asks a voter to renew the sender's lease. It is also the heartbeat, so
	// monitors receive it even if they are not voters.
	Renew struct {
		View          Stamp // the sender's installed view
		Seq           uint64
		Leased        bool // the sender has a lease in that view
		HeartbeatOnly bool // the sender is not asking for a lease, so it gets no Grant
	}
	// Grant is the reply to a Renew.
	Grant struct {
		View     Stamp // the voter's installed view
		Seq      uint64
		Granted  bool
		Sealed   bool          // View is known to be sealed
		StoreAge time.Duration // age of the voter's confirmation of View; negative if it has none
		Leased   bool          // the voter has a lease and knows of no lost writes
	}
	// Exclude asks a voter to stop granting leases to Target in View.
	Exclude struct {
		View   Stamp
		Target string
	}
	// Excluded is the reply to an Exclude.
	Excluded struct {
		View      Stamp // the voter's installed view
		Target    string
		Excluded  bool
		Remaining time.Duration // time until the voter's grants to Target expire
	}
	// ViewUpdate forwards a view that the sender has installed, or that has removed the sender.
	ViewUpdate struct{ View *View }
	// Barrier announces that the sender has installed View, and has released the identities that View assigns to the recipient.
	// The recipient may then activate them; see HandoffTracker. It is retransmitted until a BarrierAck arrives.
	Barrier struct {
		View  Stamp
		ToAll bool // the sender has released what View assigns to any other member, not only to the recipient

		// RelayedBitmap is empty in the sender's own barrier. Otherwise a monitor is relaying the barriers that it has collected, and this
		// has a bit for each member of View; see HandoffTracker.barrierBitmap. As a string, it is immutable and comparable.
		RelayedBitmap string
	}
	// BarrierAck acknowledges a Barrier. A relayed Barrier is acknowledged only if it covers
	// every member.
	BarrierAck struct {
		View  Stamp
		ToAll bool // as in the Barrier
	}
	// Ping is a connectivity probe. A monitor uses it to check that a joiner is
	// reachable in both directions, and a joiner uses it to attract the monitors'
	// attention.
	Ping struct{}
	// Pong is the reply to a Ping.
	Pong struct{}
)

// Message is one of the types above.
type Message interface{ message() }

func (Renew) message()      {}
func (Grant) message()      {}
func (Exclude) message()    {}
func (Excluded) message()   {}
func (ViewUpdate) message() {}
func (Barrier) message()    {}
func (BarrierAck) message() {}
func (Ping) message()       {}
func (Pong) message()       {}
