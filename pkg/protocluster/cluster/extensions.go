package cluster

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// extensions are the parts of a node that belong to the packages above this one. They are safe for concurrent use.
type extensions struct {
	values context.Context //nolint:containedctx // only its values are used

	mu      sync.Mutex
	byKey   map[any]grains.Attachment
	stopped bool
}

// get returns the extension with the given key, which it creates on first use.
func (a *extensions) get(key any, create func(context.Context) grains.Attachment) (grains.Attachment, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.stopped {
		return nil, ErrClosed
	}
	if a.byKey == nil {
		a.byKey = make(map[any]grains.Attachment)
	}
	if a.byKey[key] == nil {
		a.byKey[key] = create(a.values)
	}
	return a.byKey[key], nil
}

func (a *extensions) finish(ctx context.Context) {
	a.mu.Lock()
	all := slices.Collect(maps.Values(a.byKey))
	a.mu.Unlock()

	for _, part := range all {
		part.Finish(ctx)
	}
}

func (a *extensions) stop(ctx context.Context) (err error) {
	a.mu.Lock()
	a.stopped = true // so byKey no longer changes
	a.mu.Unlock()

	for _, part := range a.byKey {
		err = errors.Join(err, part.Stop(ctx))
	}
	return err
}
