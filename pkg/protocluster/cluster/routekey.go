package cluster

import (
	"context"
	"maps"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
)

// routeKeys returns the source of c's idempotency key if a gateway's route makes the call and it needs one. Otherwise
// it returns nil.
func (c *Call) routeKeys(ctx context.Context) grains.RouteKeys {
	if c.Idempotent || c.OneWay {
		return nil
	}
	keys, _ := ctx.Value(grains.RouteKeysKey{}).(grains.RouteKeys)
	if keys == nil || c.Header(grains.Key) != "" || c.Header(grains.Reader) != "" || skipsOutgoing(c.Message) {
		return nil
	}
	return keys
}

// withRouteKey returns a copy of c with its key from keys, and a function to call with its error. c stays as it is, because
// a filter may send it again.
func (c *Call) withRouteKey(keys grains.RouteKeys) (keyed *Call, ended func(err error), err error) {
	key, release, err := keys(grains.NestedCall{Kind: c.ID.Kind, Identity: c.ID.Identity, Method: c.Method})
	if err != nil {
		return nil, nil, err
	}
	header := map[string]string{grains.Key: key}
	maps.Copy(header, c.headers())
	keyed = new(*c)
	keyed.header = &header
	return keyed, func(err error) {
		c.Tries = keyed.Tries
		if err != nil {
			release()
		}
	}, nil
}
