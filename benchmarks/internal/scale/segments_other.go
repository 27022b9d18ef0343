//go:build !linux

package scale

import (
	"errors"
	"time"
)

// usage is supported only on Linux.
func usage() (segments segmentCounts, used time.Duration, err error) {
	return nil, 0, errors.New("scale: counting TCP segments requires Linux; exclude the members/ workloads")
}

// allow leaves the open file limit unchanged.
func allow(int, int) error { return nil }
