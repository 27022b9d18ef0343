//go:build !linux && !darwin

package parentlink

import "errors"

func open(int, string) *Link { return nil }

// NewChild returns an error, because parent processes are not supported on this system.
func NewChild() (*Child, error) { return nil, errors.ErrUnsupported }

// Ended is never called.
func (*Child) Ended() {}
