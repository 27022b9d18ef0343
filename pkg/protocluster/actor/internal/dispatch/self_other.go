//go:build purego || (!amd64 && !arm64)

package dispatch

import "runtime"

// self returns the calling goroutine's ID, parsed from the first line of its stack trace:
// "goroutine 7 [running]".
func self() (number uintptr) {
	var trace [64]byte
	n := runtime.Stack(trace[:], false)
	for _, digit := range trace[len("goroutine "):n] {
		if digit < '0' || digit > '9' {
			break
		}
		number = 10*number + uintptr(digit-'0')
	}
	return number
}
