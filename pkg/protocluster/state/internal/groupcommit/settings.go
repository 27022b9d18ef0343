package groupcommit

import "time"

// Settings are the fields of a [Group] that don't depend on its types. The first three are required.
type Settings struct {
	// MaxBatch is the maximum number of calls in a batch.
	MaxBatch int
	// Parallel is the maximum number of batches in flight, not counting a hedged one.
	Parallel int
	// Timeout is the timeout for one batch.
	Timeout time.Duration

	// The next four delay the start of a batch.

	// MinOverlapDelay is how long a batch must have been in flight before another may start. Fewer batches cost less, but a stuck
	// batch must not block later calls. If the store is distant, a second batch starts immediately.
	MinOverlapDelay time.Duration
	// Gap is the shortest pause between back-to-back batches. It gives other processes a chance to
	// acquire the resource that the batches use. Zero means that there is no pause; see also gapDivisor.
	Gap time.Duration
	// Linger is how long a call that finds the group idle waits for others. It suits calls that come in bursts, and are in no hurry.
	Linger time.Duration
	// WaitsForMore lets more calls join a small batch while the store is congested; see gather.go.
	WaitsForMore bool

	// The last two keep one bad call from harming the others.

	// ShouldBisect reports whether a batch's error could have been caused by a single call. If
	// so, each half of the batch is retried on its own. If it is nil, nothing is retried.
	ShouldBisect func(error) bool
	// IsolatesSlowKeys runs slow calls apart from the others; see isolate.go. It may run a call again, which must do no harm.
	// Parallel must be at least 2.
	IsolatesSlowKeys bool
}
