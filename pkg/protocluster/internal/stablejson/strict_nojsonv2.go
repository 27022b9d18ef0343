//go:build !goexperiment.jsonv2

package stablejson

// tryStrictly has no fast path in the build that records the behavior of Go 1.26 for the tests.
func tryStrictly([]byte, any) bool { return false }
