package kubernetes

import (
	"context"
	"net/http"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/keepalive"
)

const (
	// viewKey is the ConfigMap key that holds the view.
	viewKey = "view"
	// replaces is an annotation that records the version a write replaced. It makes every
	// write a real change, because the API server keeps the old version if a patch
	// changes nothing.
	replaces = "protocluster/replaces"
)

// A store is a node's handle on a cluster's two ConfigMaps:
//
//	view  the view record
//	join  one join request per waiting node
type store struct {
	api        *api
	view, join string
	client     bool
	pace       keepalive.RateLimiter

	mu        sync.Mutex
	sightings map[string]sighting // by join request key; guarded by mu

	announced *keepalive.Registration
	renewals  uint64 // the counter that the current or previous announcement last wrote
}

var _ cluster.Store = (*store)(nil)

// Read implements [cluster.Store].
func (s *store) Read(ctx context.Context) (cluster.Record, error) {
	now, err := s.snapshot(ctx)
	if err != nil {
		return cluster.Record{}, s.failed("read "+s.view+" and "+s.join, err)
	}
	return s.record(now), nil
}

// A folder is a consistent snapshot of both ConfigMaps.
type folder struct{ view, join *configMap }

// snapshot returns a snapshot of both ConfigMaps, taken at some instant during the call. It
// reads join, then view, then join again to confirm that join did not change in between.
// Resource versions are comparable across ConfigMaps, which often makes the last read
// unnecessary.
func (s *store) snapshot(ctx context.Context) (folder, error) {
	join, err := s.api.get(ctx, s.join)
	for err == nil {
		var now folder
		if now.view, err = s.api.get(ctx, s.view); err != nil {
			break
		}
		now.join = join
		if 0 < now.view.version && now.view.version < join.version {
			return now, nil // view was last changed before join was read
		}
		if join, err = s.api.get(ctx, s.join); err == nil && join.version == now.join.version {
			return now, nil
		}
	}
	return folder{}, err
}

// record converts a snapshot to a cluster.Record.
func (s *store) record(now folder) cluster.Record {
	var r cluster.Record
	if data, there := now.view.entry(viewKey); there {
		r.Data, r.Version = append([]byte{}, data...), now.view.version
	}
	r.Joiners, r.Revision = s.joiners(now.join), revision(now.view.version)
	for _, j := range r.Joiners {
		r.Revision = revision(r.Revision, j...)
	}
	return r
}

// Write implements [cluster.Store].
func (s *store) Write(ctx context.Context, data []byte, version uint64) (uint64, error) {
	now, err := s.write(ctx, data, version)
	if err != nil {
		return 0, s.failed("write "+s.view, err)
	}
	return now, nil
}

func (s *store) write(ctx context.Context, data []byte, version uint64) (uint64, error) {
	if version == 0 {
		vacant, err := s.vacant(ctx)
		if err != nil {
			return 0, err
		}
		version = vacant.version
	}
	c := newChange().set(viewKey, data).from(version)
	c.Metadata["annotations"] = map[string]any{replaces: c.Metadata["resourceVersion"]}
	written, err := s.api.patch(ctx, s.view, c)
	switch {
	case refused(err, http.StatusConflict), refused(err, http.StatusNotFound):
		return 0, cluster.ErrConflict
	case err != nil:
		return 0, err
	}
	return written.version, nil
}

// vacant returns the view's ConfigMap, creating it if necessary. It returns ErrConflict
// if a view already exists.
func (s *store) vacant(ctx context.Context) (*configMap, error) {
	now, err := s.api.get(ctx, s.view)
	if err == nil && now.version == 0 {
		now, err = s.api.make(ctx, s.view)
	}
	if err != nil {
		return nil, err
	}
	if _, there := now.entry(viewKey); there {
		return nil, cluster.ErrConflict
	}
	return now, nil
}

// Show implements [cluster.Store]. It does nothing, because members are already visible
// as pods and in the view.
func (s *store) Show(ctx context.Context, _ cluster.Member) error { return ctx.Err() }

// Close implements [cluster.Store].
func (s *store) Close(ctx context.Context) error {
	err := s.Withdraw(ctx)
	s.api.transport.CloseIdleConnections()
	return err
}
