package link

import "time"

// clock measures the time since an Endpoint was created. It is monotonic, because a step
// in the wall clock would make live peers appear silent, or the reverse.
type clock struct {
	began time.Time
	now   func() time.Time // nil means time.Now
}

func (c *clock) elapsed() time.Duration {
	if c.now == nil {
		return time.Since(c.began)
	}
	return c.now().Sub(c.began)
}
