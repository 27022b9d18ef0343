package activation

import "time"

const (
	// maxExcused is how many starts of an identity in a row a lapse may interrupt before that counts as a failure.
	// A leave is two views, and a slow network can make the lease lapse in each.
	maxExcused = 3
	// interruptionMemory is how long after the latest interrupted start the counts are kept.
	interruptionMemory = time.Minute
)

// interruptions counts the starts that a lapse of the lease has interrupted. An interrupted start keeps its messages, and is
// tried again. But it may itself cause the lapse, by keeping every processor busy, and then stalls the member each time.
type interruptions struct {
	inARow map[Identity]int
	latest time.Time
}

// excuse records that a start of id has been interrupted, and reports whether it should be tried again.
func (i *interruptions) excuse(id Identity, now time.Time) bool {
	if now.Sub(i.latest) > interruptionMemory {
		i.inARow = make(map[Identity]int)
	}
	i.latest = now
	i.inARow[id]++
	return i.inARow[id] <= maxExcused
}

// started records that id has started.
func (i *interruptions) started(id Identity) { delete(i.inARow, id) }
