package activation

// maxExcused is how many starts of an identity in a row a lapse may interrupt, in one view, before that counts as a failure.
// A few seconds of a slow network can make the lease lapse more than once.
const maxExcused = 3

// interruptions counts the starts that a lapse of the lease has interrupted. An interrupted start keeps its messages, and is
// retried. But it may itself cause the lapse, by keeping every processor busy, and then stalls the member each time.
// On a slow network, every new view causes a lapse too, so each view has its own counts.
type interruptions struct {
	epoch  uint64
	inARow map[Identity]int // in that view; each is from 1 to maxExcused
}

// excuse records that a start of id has been interrupted in the given view, and reports whether it should be retried.
func (i *interruptions) excuse(id Identity, epoch uint64) bool {
	if i.inARow == nil || i.epoch != epoch {
		i.epoch, i.inARow = epoch, make(map[Identity]int)
	}
	if i.inARow[id] == maxExcused {
		return false
	}
	i.inARow[id]++
	return true
}

// forget ends the row of id, which has started or failed.
func (i *interruptions) forget(id Identity) { delete(i.inARow, id) }
