package grains

import "errors"

// ErrDropped is wrapped by wire.ErrDropped, for the packages that must not depend on remoting.
var ErrDropped = errors.New("dropped")
