package dashboard

import "time"

// A point holds one second of chart data.
type point struct {
	At       int64   `json:"at"`       // end of the interval, in Unix milliseconds
	Requests float64 `json:"requests"` // completed requests per second
	Failures uint64  `json:"failures"` // failed requests in the interval
	Unknown  uint64  `json:"unknown"`  // failed requests with an unknown outcome
	Handled  float64 `json:"handled"`  // messages handled by virtual actors per second
	Median   float64 `json:"median"`   // median latency in milliseconds
	Slow     float64 `json:"slow"`     // 99th percentile latency in milliseconds

	ended       uint64        // completed requests; covers more than a second if a member had been unresponsive
	shed        uint64        // messages rejected because of overload
	saveLatency time.Duration // 99th percentile
}

// failing returns the percentage of requests that failed.
func (p point) failing() float64 {
	return 100 * float64(p.Failures) / float64(max(p.ended, p.Failures, 1)) // the two counters are not read atomically
}
