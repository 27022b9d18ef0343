package sealedview

import "time"

// Messages between nodes. Any of them may be lost, delayed, duplicated or reordered.
type (
	// Renew asks a voter to renew the sender's lease. It is also the heartbeat, so
	// monitors receive it even if they are not voters.
	Renew struct {
		View   Stamp // the sender's installed view
		Seq    uint64
		Leased bool // the sender has a lease in that view
		Idle   bool // no reply is needed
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
	// Barrier carries a barrier, as described on HandoffTracker. It is retransmitted until a BarrierAck
	// arrives.
	Barrier struct {
		View Stamp
		All  bool
		Of   string // if relayed, the bitmap from HandoffTracker.barrierBitmap; "" for the sender's own barrier
	}
	// BarrierAck acknowledges a Barrier. A relayed Barrier is acknowledged only if it covers
	// every member.
	BarrierAck struct {
		View Stamp
		All  bool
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
