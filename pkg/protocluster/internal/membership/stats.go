package membership

import "time"

// Stats is a snapshot of a Membership. Counters are cumulative since New.
type Stats struct {
	Self    string // the current member ID, or the one the node will join with
	Epoch   uint64 // epoch of the installed view, or 0
	Members int    // size of the installed view
	Serves  bool

	Views      uint64 // views installed
	Evictions  uint64 // involuntary removals of this node
	Lapses     uint64 // lease expirations
	Violations uint64 // invariant violations, which indicate bugs
	Sleeps     uint64 // machine suspensions, each of which invalidates the lease
	Grants     uint64 // grants sent to other members
	// Barred is the end of the latest rejoin backoff, which applies after repeated
	// removals. It is zero if the node has never had to back off.
	Barred time.Time

	StoreReads     uint64
	StoreWrites    uint64 // successful writes
	StoreConflicts uint64 // failed compare-and-swaps
	StoreErrors    uint64 // calls that failed or timed out
	BadJoiners     int    // invalid join requests in the latest read
	// StoreAge is the time since this node or another member last confirmed that the
	// store holds the installed view. It is negative if there is no confirmation.
	StoreAge time.Duration
	// StoreOut is when reads of the store began to fail, or zero if they succeed.
	StoreOut time.Time

	Connections int            // peers with a current or recent stream
	Dropped     uint64         // messages that expired, overflowed a queue or had an unknown recipient
	Received    uint64         // messages received
	Rejected    map[string]int // protocol violations by other nodes, by reason
}
