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
	// Push forwards a view that the sender has installed, or that has removed the sender.
	Push struct{ View *View }
	// Barrier carries a barrier, as described on Gate. It is retransmitted until a Heard
	// arrives.
	Barrier struct {
		View Stamp
		All  bool
		Of   string // if relayed, the bitmap from Gate.barrierBitmap; "" for the sender's own barrier
	}
	// Heard acknowledges a Barrier. A relayed Barrier is acknowledged only if it covers
	// every member.
	Heard struct {
		View Stamp
		All  bool
	}
	// Knock is a connectivity probe. A monitor uses it to check that a joiner is
	// reachable in both directions, and a joiner uses it to attract the monitors'
	// attention.
	Knock struct{}
	// Answer is the reply to a Knock.
	Answer struct{}
)

// Message is one of the types above.
type Message interface{ message() }

func (Renew) message()    {}
func (Grant) message()    {}
func (Exclude) message()  {}
func (Excluded) message() {}
func (Push) message()     {}
func (Barrier) message()  {}
func (Heard) message()    {}
func (Knock) message()    {}
func (Answer) message()   {}
