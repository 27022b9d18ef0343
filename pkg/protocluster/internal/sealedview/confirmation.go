package sealedview

import "time"

// Confirmation returns the time of the latest view confirmation, that is, when the store was
// last known to hold the installed view. known is false if there is none. The node stops
// serving Params.Fresh after that time. The result is informational only.
func (n *Node) Confirmation() (at time.Duration, known bool) {
	if n.view == nil || n.lease.confirmed == never {
		return 0, false
	}
	return n.lease.confirmed, true
}
