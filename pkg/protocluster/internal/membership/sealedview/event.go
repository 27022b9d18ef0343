package sealedview

import "time"

// Events are the inputs to a Node.
type (
	// Tick reports the passage of time. The next one is due at Node.Next.
	Tick struct{}
	// ClockStopped reports that the clock was stopped, as a monotonic clock is while the machine
	// is suspended. It invalidates all earlier grants.
	ClockStopped struct {
		For time.Duration // approximately how much time the clock missed
	}
	// Received delivers a message from another node. From must be the authenticated
	// sender and must have an address.
	Received struct {
		From    *Member
		Message Message
	}
	// Read is the result of a ReadStore. Every ReadStore must eventually produce one.
	Read struct {
		Sent    time.Duration // when the read began
		View    *View         // nil if the record is missing or corrupt
		Garbled error         // the error from Parse, if the record is corrupt
		Version uint64        // the record's version, or 0 if there is no record
		Joiners []Member      // nodes that have requested to join
		Err     error         // non-nil if the read failed
	}
	// StoreChanged is a possibly stale notification from a watch on the store. It triggers a
	// ReadStore if it contains anything new.
	StoreChanged struct {
		View    *View
		Joiners []Member
	}
	// WriteResult is the result of a WriteStore. Every WriteStore must eventually produce one.
	WriteResult struct {
		Sent    time.Duration // when the write began
		Nonce   string
		Applied bool
		Version uint64 // the record's new version, if Applied
		Err     error  // non-nil if the outcome is unknown, or the record was rejected with ErrTooLarge
	}
	// Released reports that the host holds nothing that View assigns to the member To (or
	// to any other member, if To is ""), and that it will not activate anything under an
	// older view.
	Released struct {
		View Stamp
		To   string
	}
	// Exited reports that these members' processes have provably exited. A process that is
	// paused, partitioned or invisible must not be reported.
	Exited struct{ Members []string }
	// Leave starts a graceful leave. The host will receive an Installed view that marks
	// the node as leaving, and must respond with Drained.
	Leave struct{}
	// Drained reports that the host of a leaving node has no activations left.
	Drained struct{}
)

// Event is one of the types above.
type Event interface{ event() }

func (Tick) event()         {}
func (ClockStopped) event() {}
func (Received) event()     {}
func (Read) event()         {}
func (StoreChanged) event() {}
func (WriteResult) event()  {}
func (Released) event()     {}
func (Exited) event()       {}
func (Leave) event()        {}
func (Drained) event()      {}

// Effects are the outputs of a Node. The driver must perform the effects of a Step in
// order, subject to these constraints:
//
//	Effect      Before                                After
//	any         the new Node.Until limits dispatch    -
//	Send        -                                     - (it may be delayed or lost)
//	ReadStore   read the clock for Read.Sent          deliver one Read
//	WriteStore  read the clock for WriteResult.Sent         deliver one WriteResult
//	CheckExit     -                                     deliver Exited for any proven exits
//	Installed   the host knows every activation       deliver Released once the host holds nothing
//	            made under the previous view          that the view assigns elsewhere; if leaving,
//	                                                  deliver Drained once it holds nothing at all
//	Evicted     stop dispatching                      discard all activations, and only then
//	                                                  rejoin under a new ID
type (
	// Send sends a message to another node, bypassing application queues.
	Send struct {
		To      *Member
		Message Message
	}
	// ReadStore performs a linearizable read of the record and the join requests.
	ReadStore struct{}
	// WriteStore replaces the record by compare-and-swap on Version. Version 0 creates
	// the record.
	WriteStore struct {
		View    *View
		Version uint64
		Padding int // spaces to append to the record, which prove that it has room to grow
	}
	// CheckExit asks which of these members' processes have exited. The driver responds
	// with Exited only if it can prove an exit.
	CheckExit struct{ Members []*Member }
	// Installed reports a new view, and therefore a new placement. The host must respond
	// with Released.
	Installed struct{ View *View }
	// Evicted reports that View has permanently removed the node. The host must discard
	// its activations without saving them. More effects may follow in the same step, but
	// later events are ignored.
	Evicted struct{ View *View }
	// Warn is a message for the operator.
	Warn struct{ Text string }
	// Violated reports a broken protocol invariant, caused by a bug in this package or in
	// the host. The node did not act on the offending input.
	Violated struct{ Text string }
)

// Effect is one of the types above.
type Effect interface{ effect() }

func (Send) effect()       {}
func (ReadStore) effect()  {}
func (WriteStore) effect() {}
func (CheckExit) effect()  {}
func (Installed) effect()  {}
func (Evicted) effect()    {}
func (Warn) effect()       {}
func (Violated) effect()   {}
