package state

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/indexkey"
)

// An Index finds the identities of a kind by their state, which has type T. Add it to the kind with
// [WithIndex]. Any program that can open the store can then call [Index.Find] and [Index.Range].
//
// The key type K is a string, number, bool or [time.Time], or a struct or array of those. A struct is
// ordered by its first field, then by its second, and so on. All of its fields must be exported.
type Index[T any, K comparable] struct {
	// Kind is the name of the kind.
	Kind string
	// Name identifies the index in the store. It has up to 64 ASCII letters, digits, hyphens and
	// underscores. Choose a new name whenever Keys would return other keys for some state, even
	// one that isn't stored yet, or when a change to Lift or Apply changes any keys.
	Name string
	// Format is the [Type] or [Journal] that the kind is stored with. The default is Type[T]{}.
	Format Format[T]
	// Keys returns the keys under which a state is found. There may be none, one or many. The result must
	// depend only on the stored fields of t, which Keys must not modify. The zero state has no keys.
	// A stored time keeps its offset but not its zone, so call its In or UTC method before AddDate.
	Keys func(t *T) []K
	// Unique rejects a change that gives an identity a key that another identity has. The caller receives
	// [ErrDuplicate], and the handler's changes are discarded. By default, identities may share keys.
	Unique bool
}

// A Format describes how a kind stores its state of type T. It is a [Type] or a [Journal].
type Format[T any] interface {
	layout() (layout, error)
	holds(t *T)
}

func (Type[T]) holds(*T)       {}
func (Journal[T, E]) holds(*T) {}

var (
	// ErrDuplicate means that a change was rejected because another identity has the same key in a
	// unique [Index]. The error that wraps it also matches [ErrRefused].
	ErrDuplicate = grains.ErrDuplicate
	// ErrIndexNotReady means that an [Index] may lack entries. It is being built, a member that does not
	// declare it has just saved, or an unreadable identity may have the key. Try again later, and see the
	// members' logs if the error persists.
	ErrIndexNotReady = grains.ErrIndexNotReady
)

// WithIndex makes a kind maintain an index, in the same transaction as its state. It must follow [Keep],
// [KeepJournal] or [Durable], and the store must be an [IndexStore].
//
// Join creates the index. The members then add the identities that are already stored, while they serve
// requests. Until they have finished, queries fail with [ErrIndexNotReady], and so does a change that adds
// a key to a unique index.
func WithIndex[T any, K comparable](ix Index[T, K]) cluster.KindOption {
	return func(kind *cluster.Kind) {
		if kind.Props == nil {
			return // Join reports this
		}
		k, _ := kind.Props.Value(grains.StateKey{}).(*keeper)
		own, err := ix.index()
		if err == nil {
			err = k.addIndex(own)
		}
		if err != nil {
			kind.Refuse(fmt.Errorf("state: kind %q cannot use the index %q: %w", kind.Name, ix.Name, err))
			return
		}
		cluster.WithBackground(func(ctx context.Context, node *cluster.Cluster) {
			newIndexer(own, k.store, node.System().Logger()).run(ctx)
		})(kind)
	}
}

// An index is an Index without its type parameters.
type index struct {
	IndexID
	layout

	unique bool
	keys   func(value any) []string
}

var indexName = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)

func (ix Index[T, K]) index() (*index, error) {
	l, err := layoutOf(ix.Format)
	switch {
	case ix.Kind == "":
		err = errors.New("Index.Kind is empty; set it to the name of the kind")
	case !indexName.MatchString(ix.Name):
		err = errors.New("Index.Name must have 1 to 64 ASCII letters, digits, hyphens and underscores")
	case ix.Keys == nil:
		err = errors.New("Index.Keys is nil; set it to a function that returns the keys of a state")
	}
	keys := func(value any) (encoded []string) {
		for _, key := range ix.Keys(value.(*T)) {
			encoded = append(encoded, indexkey.Encode(key))
		}
		return encoded
	}
	err = cmp.Or(err, indexkey.CheckType(reflect.TypeFor[K]()))
	return &index{IndexID: IndexID{ix.Kind, ix.Name}, layout: l, unique: ix.Unique, keys: keys}, err
}

// addIndex makes the kind maintain ix. The keeper is nil if the kind has no state.
func (k *keeper) addIndex(ix *index) error {
	if k == nil {
		return errors.New("state.WithIndex must follow a valid option that gives the kind state, such as state.Edition2026.Durable")
	}
	switch _, supported := k.store.(IndexStore); {
	case !supported:
		return errNoIndexStore
	case !ix.equals(layout{k.codec, k.journal}):
		return fmt.Errorf("set Index.Format to the state.Type or state.Journal that the kind stores %s with", k.codec.Name())
	case slices.ContainsFunc(k.indexes, func(other *index) bool { return other.Name == ix.Name }):
		return errors.New("the kind already has an index with that name; choose another")
	}
	k.indexes, k.unique = append(k.indexes, ix), k.unique || ix.unique
	return nil
}

// CheckName implements grains.NameChecker.
func (k *keeper) CheckName(kind string) error {
	for _, ix := range k.indexes {
		if ix.Kind != kind {
			return fmt.Errorf("state: kind %q cannot use the index %q: Index.Kind is %q; set it to %[1]q", kind, ix.Name, ix.Kind)
		}
	}
	return nil
}

var errNoIndexStore = errors.New("the store does not implement state.IndexStore")

// keysOf returns the sorted and distinct keys of a state.
func (ix *index) keysOf(value any) (keys []string, err error) {
	if ix.codec.IsZero(value) {
		return nil, nil
	}
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("the Keys function of the index %q panicked: %v", ix.Name, v)
		}
	}()
	keys = ix.keys(value)
	slices.Sort(keys)
	return slices.Compact(keys), nil
}

// storedKeysOf returns the keys that a save of the state would write.
func (ix *index) storedKeysOf(value any) ([]string, error) {
	all, err := indexKeysOf([]*index{ix}, value, nil)
	if err != nil {
		return nil, err
	}
	return all[0].Keys, nil
}
