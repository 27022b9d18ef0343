package survey

import "time"

// A Point holds one second of chart data.
type Point struct {
	At       int64   `json:"at"`       // end of the interval, in Unix milliseconds
	Requests float64 `json:"requests"` // completed requests per second
	Failures uint64  `json:"failures"` // failed requests in the interval
	Unknown  uint64  `json:"unknown"`  // failed requests with an unknown outcome
	Handled  float64 `json:"handled"`  // messages handled by virtual actors per second
	Median   float64 `json:"median"`   // median latency in milliseconds
	Slow     float64 `json:"slow"`     // 99th percentile latency in milliseconds

	Ended       uint64        `json:"-"` // completed requests; covers more than a second if a member had been unresponsive
	Shed        uint64        `json:"-"` // messages rejected because of overload
	SaveLatency time.Duration `json:"-"` // 99th percentile
}

// Failing returns the percentage of requests that failed.
func (p Point) Failing() float64 {
	return 100 * float64(p.Failures) / float64(max(p.Ended, p.Failures, 1)) // the two counters are not read atomically
}
