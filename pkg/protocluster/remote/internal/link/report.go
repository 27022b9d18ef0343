package link

import (
	"strings"
	"time"
)

// report is another node's latest report on whether it can dial this node.
//
// One failure proves nothing, because it may be left over from a partition: the dial may
// have begun before the partition healed, or the report may have been held up by it. The
// report's arrival does prove that the partition is over. A failure is therefore confirmed
// by a later one over the same session, once the leftovers have had time to arrive.
type report struct {
	at             time.Duration
	dialError      string        // its dial error, or "" if it succeeded
	via            *session      // the session that carried it
	firstFailureAt time.Duration // when via carried the first of the consecutive failures
	confirmed      bool          // dialing still failed on a working network
}

// following returns r, given that the same node's previous report was last.
func (r report) following(previous report) report {
	r.firstFailureAt = r.at
	if r.dialError == "" || previous.dialError == "" {
		return r
	}
	if r.via == previous.via {
		r.firstFailureAt = previous.firstFailureAt
	}
	r.confirmed = previous.confirmed || r.at-r.firstFailureAt >= r.maxLag()
	return r
}

// maxLag returns how long after the first report a failure like r's can still be left
// over from a partition.
func (r report) maxLag() time.Duration {
	if strings.Contains(normalizeRefusal(r.dialError), connectionRefused) {
		return minProbeBackoff // the dial got a response, so only the report can be late
	}
	return probeTimeout
}
