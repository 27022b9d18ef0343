package cluster

import (
	"cmp"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

const (
	// defaultMaxIdentityBytes exceeds the longest identity that package state
	// accepts, so the default never makes stored state unreachable.
	defaultMaxIdentityBytes = 4 << 10
	defaultMaxHeaderBytes   = 64 << 10
)

// WithMaxIdentityBytes limits the combined length of an identity's kind and name.
// A longer identity fails with [ErrInvalidIdentity]. Zero means 4 KiB. Both the
// caller and the host enforce the limit, so raise it on every node.
func WithMaxIdentityBytes(n int) Option { return func(c *Config) { c.MaxIdentityBytes = n } }

// WithMaxHeaderBytes limits the total size of the header keys and values of a call
// that this node makes. A larger header fails with [remote.ErrTooLarge]. Zero means
// 64 KiB.
func WithMaxHeaderBytes(n int) Option { return func(c *Config) { c.MaxHeaderBytes = n } }

// checkIdentity returns an error if id is too long.
func (c *Config) checkIdentity(id Identity) error {
	if limit := cmp.Or(c.MaxIdentityBytes, defaultMaxIdentityBytes); len(id.Kind)+len(id.Identity) > limit {
		return invalidIdentity(fmt.Errorf("cluster: identity %s exceeds the limit of %d bytes;"+
			" use a shorter one, or raise WithMaxIdentityBytes on every node: %w", id.text(), limit, remote.ErrTooLarge))
	}
	return nil
}

// checkHeader returns an error if the header of call is too large or has an invalid
// idempotency key.
func (c *Config) checkHeader(call *Call) error {
	size := 0
	for key, value := range call.headers() {
		size += len(key) + len(value)
	}
	if limit := cmp.Or(c.MaxHeaderBytes, defaultMaxHeaderBytes); size > limit {
		return fmt.Errorf("cluster: header of %d bytes exceeds the limit of %d;"+
			" move the data into the message, or raise WithMaxHeaderBytes: %w", size, limit, remote.ErrTooLarge)
	}
	return checkKey(call)
}
