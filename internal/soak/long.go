package soak

import "os"

// Long reports whether to run the long form of a test, as make soak does. A test that would slow down make check
// does less work, or skips itself, unless Long returns true. To run the long form by hand, set LONG=1.
func Long() bool {
	return os.Getenv("LONG") == "1"
}
