package gateway

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"connectrpc.com/connect/v2/connecthttp"
	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// WithRoute adds an endpoint of your own, such as a listing, to the handler from [NewHandler]. The pattern is one of
// [http.ServeMux], such as "GET /orders/{id}". The result of handle is sent as JSON. By default, only grains are
// served. [Register] ignores this option.
//
// A route has the same authenticator, limits, cross-origin policy and error responses as a grain's method, but no interceptors.
// The calls to grains that it makes with its request's context pass the authorizers. Before a query or a publication, handle
// must check the [cluster.PrincipalOf] that context itself.
//
// To change a grain, pass the request's key on, so that a retry takes effect once. This also makes the header mandatory:
//
//	cart.Add(r.Context(), item, cluster.WithIdempotencyKey(r.Header.Get("Idempotency-Key")))
//
// If the request has that header, a call that has no key, and is not idempotent by its idempotency_level or by [cluster.Idempotent],
// fails with the code Unimplemented, and is not made. Make only one such call, and let that grain post any further changes.
func WithRoute[T any](pattern string, handle func(r *http.Request) (T, error)) Option {
	own := ownRoute{pattern: pattern}
	if handle != nil {
		own.handle = func(r *http.Request) ([]byte, error) {
			result, err := handle(r)
			if err != nil {
				return nil, err
			}
			if m, ok := any(result).(proto.Message); ok {
				return codec("json").marshal(m)
			}
			return json.Marshal(result)
		}
	}
	return func(g *gateway) { g.ownRoutes = append(g.ownRoutes, own) }
}

// An ownRoute is an endpoint that the application has added.
type ownRoute struct {
	pattern string
	handle  func(r *http.Request) (json []byte, err error)
}

// patternKey is the context key for the pattern of a route, by which the log names it.
type patternKey struct{}

// addRoute makes h serve route.
func (h *handler) addRoute(g *gateway, route ownRoute) (err error) {
	if route.handle == nil {
		return fmt.Errorf("gateway: WithRoute called with a nil function for %q", route.pattern)
	}
	defer func() {
		if v := recover(); v != nil { // this is how a ServeMux rejects a pattern
			err = fmt.Errorf("gateway: WithRoute: %v", v)
		}
	}()
	h.own.HandleFunc(route.pattern, func(w http.ResponseWriter, r *http.Request) { h.serveRoute(g, route, w, r) })
	return nil
}

// HasRoute reports whether r is for a route of WithRoute. Package service calls it.
func (h *handler) HasRoute(r *http.Request) bool {
	probe := *r
	if r.Method == http.MethodOptions { // a preflight request names the method that will follow
		probe.Method = cmp.Or(r.Header.Get("Access-Control-Request-Method"), r.Method)
	}
	_, pattern := h.own.Handler(&probe)
	return pattern != ""
}

func (h *handler) serveRoute(g *gateway, route ownRoute, w http.ResponseWriter, r *http.Request) {
	body, err := h.read(w, r, h.calls)
	if err != nil {
		reject(w, r, err)
		return
	}
	defer h.calls.release()
	_ = http.NewResponseController(w).SetReadDeadline(time.Time{}) // not every writer supports deadlines
	ctx, err := incoming(r.WithContext(context.WithValue(r.Context(), patternKey{}, route.pattern)))
	if err == nil && len(g.authenticators) > 0 {
		ctx, err = g.admit(ctx)
	}
	if err != nil {
		reject(w, r, err)
		return
	}
	r = r.WithContext(g.guardRoute(ctx))
	r.Body = io.NopCloser(bytes.NewReader(body))
	result, err := g.runRoute(route, r)
	if err != nil {
		_ = connecthttp.NewErrorWriter().Write(w, r, connectError(err)) // fails only if the caller is gone
		return
	}
	w.Header().Set("Content-Type", jsonType)
	_, _ = w.Write(append(result, '\n'))
}

// runRoute returns the result of route, or the status error that its caller receives.
func (g *gateway) runRoute(route ownRoute, r *http.Request) (result []byte, err error) {
	defer g.recoverAs(r.Context(), "the route failed", &err)
	if result, err = route.handle(r); err == nil {
		return result, nil
	}
	_, replied := errors.AsType[*actor.ReplyError](err)
	fromCall := replied || requestFailed(err) || interrupted(err) || notRunning(err) || errors.Is(err, cluster.ErrInvalidIdentity)
	if !fromCall { // it is the route's own error or a query's, which a method could have returned too
		return nil, g.screen(r.Context(), err)
	}
	return nil, g.statusOf(r.Context(), err)
}
