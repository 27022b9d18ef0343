package gateway

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// guardRoute returns the context for a route. The calls that are made with it must pass the authorizers, and must not ignore
// the request's idempotency key.
func (g *gateway) guardRoute(ctx context.Context) context.Context {
	hasKey := slices.ContainsFunc(metadata.ValueFromIncomingContext(ctx, idempotencyKey), func(key string) bool { return key != "" })
	return context.WithValue(ctx, grains.RouteGuardKey{}, func(ctx context.Context, call cluster.Call) error {
		if m := g.methodFor(&call); m != nil {
			call.Method, call.Idempotent = m.Name, call.Idempotent || m.Idempotent
		}
		if err := g.authorize(ctx, call.ID, call.Method); err != nil {
			return err
		}
		return g.checkRouteKey(&call, hasKey)
	})
}

// methodFor returns the public method that a typed grain selects for a call that names none, or nil.
func (g *gateway) methodFor(call *cluster.Call) *method {
	request, ok := call.Message.(proto.Message)
	if !ok || call.Method != "" {
		return nil
	}
	var found *method
	for _, m := range g.methods {
		if m.kind != call.ID.Kind || m.request.Descriptor().FullName() != proto.MessageName(request) {
			continue
		}
		if found != nil && found.Name != m.Name { // the grain will reject the call
			return nil
		}
		found = m
	}
	return found
}

// checkRouteKey returns an error if a retry of a route's request could repeat call. The gateway can't choose the call's key:
// a retry would replay some of the route's calls and run others, even if the route had undone them in between.
func (g *gateway) checkRouteKey(call *cluster.Call, requestHasKey bool) error {
	switch {
	case call.Idempotent:
	case !requestHasKey && g.requiresKeys:
		return errKeyRequired()
	case requestHasKey && call.Header(grains.Key) == "":
		return status.Errorf(codes.Unimplemented, "gateway: this route does not support Idempotency-Key; omit the header, or make the "+
			`route call %s with cluster.WithIdempotencyKey(r.Header.Get("Idempotency-Key")), or with cluster.Idempotent() if a repeat `+
			"is harmless", cmp.Or(call.Method, fmt.Sprintf("kind %q", call.ID.Kind)))
	}
	return nil
}
