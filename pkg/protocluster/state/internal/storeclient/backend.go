package storeclient

import (
	"fmt"
	"reflect"
	"strings"
	"unicode/utf8"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file has the store that a kind's activations share, and the limits on the names that can be stored in it.

// A Backend is the store of one kind. All activations of the kind share it, and its exported fields never change.
type Backend struct {
	Store driver.Store

	warned logs.Throttle
	health health
}

// NewBackend returns the Backend of store.
func NewBackend(store driver.Store) *Backend { return &Backend{Store: store} }

// IsNil reports whether store is nil or holds a nil pointer.
func IsNil(store driver.Store) bool {
	v := reflect.ValueOf(store)
	nilPointer := v.Kind() == reflect.Pointer && v.IsNil()
	return store == nil || nilPointer
}

// IndexRecordKind is the kind under which package index stores each index's record, as the state of an identity such as
// "order/buyer". No member hosts it.
const IndexRecordKind = "protocluster.index"

// MaxNameBytes limits identities and reminder names so that they fit in a PostgreSQL index.
const MaxNameBytes = 1000

// CheckIdentity returns an error if id cannot be stored.
func CheckIdentity(id cluster.Identity) error {
	switch s := id.String(); {
	case len(s) > MaxNameBytes:
		return fmt.Errorf("state: %w: %.50s… has %d bytes; with persistent state, the limit is %d including the kind",
			cluster.ErrInvalidIdentity, s, len(s), MaxNameBytes)
	case !utf8.ValidString(s) || strings.ContainsRune(s, 0):
		return fmt.Errorf("state: %w: %q must be valid UTF-8 without NUL bytes to have persistent state", cluster.ErrInvalidIdentity, s)
	}
	return nil
}
