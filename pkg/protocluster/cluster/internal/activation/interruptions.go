package activation

// maxExcused is how many starts of an identity in a row a lapse may interrupt before that counts as a failure. It is a compromise.
// On a slow network, each new view makes the lease lapse, and a leave is two views. But a start may also cause the lapse itself,
// by keeping every processor busy, and then stalls the member each time. Neither the time nor the view tells the two apart.
const maxExcused = 5

// interruptions counts the starts in a row that a lapse of the lease has interrupted, from 1 to maxExcused for each identity.
type interruptions map[Identity]int

// excuse records that a start of id has been interrupted, and reports whether it should be retried with its messages.
func (i interruptions) excuse(id Identity) bool {
	if i[id] == 0 && len(i) >= maxStartFailures { // an identity that has moved leaves its count behind
		clear(i)
	}
	if i[id] == maxExcused {
		return false
	}
	i[id]++
	return true
}

// forget ends the row of id, which has started.
func (i interruptions) forget(id Identity) { delete(i, id) }
