package storecall

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"unicode/utf8"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// A Backend is the store of one kind. All activations of the kind share it, and its exported fields never change.
type Backend struct {
	Store   driver.Store
	Effects Effects
	Work    driver.WorkStore // nil unless the store can be used as one

	warned logs.Throttle
	health health
}

// NewBackend finds out which optional interfaces store supports.
func NewBackend(store driver.Store) *Backend {
	work, _ := WorkOf(store)
	return &Backend{Store: store, Effects: EffectsOf(store), Work: work}
}

// Effects is a store as a driver.EffectStore. A store may lack the tables for posted messages, for replies, or for both.
type Effects struct {
	driver.EffectStore // nil if neither feature can be used

	NoOutbox, NoReplies error // why a feature cannot be used
}

// EffectsOf returns the Effects of store.
func EffectsOf(store driver.Store) Effects {
	s, ok := store.(driver.EffectStore)
	err := errors.New("the store does not implement driver.EffectStore")
	if ok {
		err = s.CheckEffects()
	}
	if _, works := store.(driver.WorkStore); err != nil && !works { // Join reports only one error for the edition
		err = fmt.Errorf("%w; for state.Edition2026, the store must also implement driver.WorkStore", err)
	}
	switch partial, ok := errors.AsType[*grains.PartialEffects](err); {
	case err == nil:
		return Effects{EffectStore: s}
	case ok && partial.Outbox:
		return Effects{EffectStore: s, NoReplies: err}
	case ok && partial.Replies:
		return Effects{EffectStore: s, NoOutbox: err}
	}
	return Effects{NoOutbox: err, NoReplies: err}
}

// WorkOf returns store as a WorkStore, or nil and the reason that it cannot be used as one.
func WorkOf(store driver.Store) (driver.WorkStore, error) {
	w, ok := store.(driver.WorkStore)
	if !ok {
		return nil, cmp.Or(EffectsOf(store).NoOutbox, errors.New("the store does not implement driver.WorkStore"))
	}
	if err := cmp.Or(EffectsOf(store).NoOutbox, w.CheckWork()); err != nil {
		return nil, err
	}
	return w, nil
}

// IsNil reports whether store is nil or holds a nil pointer.
func IsNil(store driver.Store) bool {
	v := reflect.ValueOf(store)
	nilPointer := v.Kind() == reflect.Pointer && v.IsNil()
	return store == nil || nilPointer
}

// Leads reports whether node is the first of the members that host kind. That member does the kind's background work
// on the store, so that the others don't repeat it. While the view changes, two members may briefly both lead.
func Leads(node *cluster.Cluster, kind string) bool {
	self, _ := node.Self()
	hosts := node.View().Hosts(kind)
	return len(hosts) > 0 && hosts[0].ID == self.ID
}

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
