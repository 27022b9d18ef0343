package grains

import "time"

// These are the durations of a member's shutdown, in the order in which they apply. Those of an activation also apply when it moves
// for another reason. docs/operating.md has the timeline.
const (
	// LeaveTimeout limits a leave whose caller has set no deadline, unless the drain time needs more.
	LeaveTimeout = 30 * time.Second
	// GatewayGrace is how long a service waits for its callers' calls before it leaves. It equals the default request timeout.
	GatewayGrace = 5 * time.Second
	// ArriveFor is how long the last host of a kind waits for one-way messages that are in flight, since no other could take them.
	ArriveFor = 100 * time.Millisecond
	// LeaveNotice is how long the member waits for the others to acknowledge its departure.
	LeaveNotice = 2 * time.Second

	// DefaultDrainTime is how long an activation may stay for its slow calls.
	DefaultDrainTime = 10 * time.Second
	// LingerFor is how long the member outlasts its stays, so that readers can fetch what the calls have last sent to their streams.
	LingerFor = time.Second
	// AfterStay is the time that the member needs after its stays, for the requests that are then running and for its actors to
	// stop. It equals the default request timeout.
	AfterStay = 5 * time.Second

	// InterruptAfter is how long a moving activation waits for the calls of grain.Await that can run again. It answers
	// nothing meanwhile, so this leaves half a second for the handoff before other calls have waited for two.
	InterruptAfter = 1500 * time.Millisecond
	// KeepBacklogFor is how long the strict activations of a leaving member keep handling their queued
	// messages. The other hosts may be leaving too, which the view shows only later, and an activation
	// that has stopped cannot take its messages back. It is well below the default request timeout.
	KeepBacklogFor = 2 * time.Second
	// FinishTimeout is how long a strict activation that is moving has to complete its work in progress.
	FinishTimeout = 10 * time.Second
	// MaxStopTime is the longest that [TimeToStop] can be.
	MaxStopTime = 500 * time.Millisecond
	// PassOnWithin is how long an activation that is out of time has to return from its handler, so that its queued messages can follow
	// it to the new owner. It outlasts a store call.
	PassOnWithin = 5 * time.Second

	// LateNotice is how long the last member, once its actors have stopped, waits for a view store that has missed LeaveNotice.
	LateNotice = 8 * time.Second
	// ForwardFor is how long the member then keeps forwarding messages that were already in flight.
	ForwardFor = 100 * time.Millisecond
	// HandOnFor is how long it waits for another member to take its record of the one-way messages that it has confirmed.
	HandOnFor = 3 * time.Second
	// FlushFor is how long any node that stops waits for the confirmation of its one-way messages, even if it is out of time.
	FlushFor = 2 * time.Second
	// RefuseFor is how long it keeps rejecting late messages after it has left the view.
	// Once it has disconnected, their outcome would be unknown to their senders.
	RefuseFor = 50 * time.Millisecond
	// CloseTimeout limits each of the final steps, which cannot be canceled.
	CloseTimeout = 5 * time.Second
)

// TimeToExit returns the part of a service's drain time that its slow calls may not use.
func TimeToExit(drainTime time.Duration) time.Duration { return min(drainTime/5, time.Second) }

// TimeToSettle returns how long a member may put off announcing its departure, so that one-way messages can reach their grains.
func TimeToSettle(left time.Duration) time.Duration { return min(left, LeaveTimeout) / 2 }

// TimeAfterStays returns how much of the time that is left for a program's own call to Leave the stays may not use.
func TimeAfterStays(left time.Duration) time.Duration { return min(left/3, AfterStay) }

// PaceWindow returns when the member begins to measure how fast its activations handle their backlogs, and for how long.
func PaceWindow(left time.Duration) (after, length time.Duration) { return left / 2, left / 4 }

// TimeToPassOn returns how long before the deadline a stalled save gives up, so that the messages behind it can reach another member.
func TimeToPassOn(left time.Duration) time.Duration { return min(left/3, 2*time.Second) }

// TimeToStop returns how long before the deadline the remaining work is canceled, so that the actors can stop in time.
func TimeToStop(left time.Duration) time.Duration { return min(left/10, MaxStopTime) }
