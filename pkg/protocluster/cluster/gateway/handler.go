package gateway

import (
	"bytes"
	"cmp"
	_ "embed" // for grain.js
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/writetimeout"
)

//go:embed grain.js
var script string

const jsonType = "application/json"

// handler checks HTTP requests and passes them to the Connect handlers of their methods.
type handler struct {
	limits  Limits
	origins origins
	routes  map[string]route // by path
	own     http.ServeMux    // the routes of WithRoute

	gateway        *gateway
	calls, streams *semaphore
}

type route struct {
	*method
	http.Handler
}

// NewHandler returns a handler that serves the same services as [Register] over HTTP,
// using the Connect protocol with JSON or binary messages. Each method has the path
// /package.Service/Method, and request headers take the place of gRPC metadata. The
// handler also serves /grain.js, a JavaScript module for calling the services.
//
// The interceptors of a gRPC server do not apply to the handler. Use [WithAuthorizer]
// to authorize calls, and [Limits.HTTPServer] to enforce the limits on connections. Without TLS,
// list the names that callers use in [WithHosts].
func NewHandler(node *cluster.Cluster, kinds []cluster.Kind, limits Limits, opts ...Option) (http.Handler, error) {
	if node == nil {
		return nil, errors.New("gateway: NewHandler called with a nil node")
	}
	g, err := newGateway(node, kinds, opts, nil)
	allowed, originErr := newOrigins(g.origins)
	if err := errors.Join(err, originErr, g.checkHosts()); err != nil {
		return nil, err
	}
	h := &handler{limits: limits.withDefaults(), origins: allowed, routes: map[string]route{}, gateway: g}
	h.calls, h.streams = h.limits.semaphores()
	for path, m := range g.methods {
		h.routes[path] = route{m, m.connect(h.limits)}
	}
	for _, route := range g.ownRoutes {
		if err := h.addRoute(g, route); err != nil {
			return nil, err
		}
	}
	return h, nil
}

func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	out := writetimeout.NewWriter(w, r, h.limits.WriteTimeout)
	defer out.Extend() // for the end of the response, which the server writes later
	h.serve(out, r)
}

func (h *handler) serve(w *writetimeout.Writer, r *http.Request) {
	_ = w.SetReadDeadline(time.Now().Add(h.limits.RequestTimeout)) // not every writer supports deadlines
	w.Header().Set("Cache-Control", "no-store")                    // the identity is not part of the URL
	w.Header().Set("X-Content-Type-Options", "nosniff")
	if !h.gateway.admitHost(w, r) || !h.origins.admit(w, r) {
		return
	}
	if r.URL.Path == "/grain.js" {
		http.ServeContent(w, r, "grain.js", time.Time{}, strings.NewReader(script))
		return
	}
	target, ok := h.routes[r.URL.Path]
	if !ok && h.HasRoute(r) {
		h.own.ServeHTTP(w, r)
		return
	}
	if !ok {
		refuse(w, http.StatusNotFound, connect.CodeUnimplemented, "no method at %.100q; use one of %s",
			r.URL.Path, strings.Join(slices.Sorted(maps.Keys(h.routes)), ", "))
		return
	}
	if r = r.Clone(r.Context()); !target.negotiate(w, r) {
		return
	}
	defer func() {
		if w.Header().Get("Content-Type") == jsonType && w.Header().Get("Content-Encoding") == "" {
			_, _ = io.WriteString(w, "\n") // for terminals
		}
	}()
	room := h.calls
	if target.streams {
		room = h.streams
	}
	body, err := h.read(w, r, room)
	if err != nil {
		reject(w, r, err)
		return
	}
	defer room.release()
	_ = w.SetReadDeadline(time.Time{})
	if r.Method == http.MethodGet && len(body) > 0 { // in HTTP/2, even an empty body may have an unknown length
		refuseFields(w)
		return
	}
	if target.streams {
		h.serveStream(w, r, body, target)
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	target.ServeHTTP(w, r)
}

// read admits a call and returns its body. Unless read fails, the caller must release a place in room.
func (h *handler) read(w http.ResponseWriter, r *http.Request, room *semaphore) ([]byte, error) {
	if !room.tryAcquire() {
		w.Header().Set("Retry-After", "1")
		return nil, room.refuse(h.gateway)
	}
	if out, ok := w.(*writetimeout.Writer); ok {
		w = out.ResponseWriter // lets MaxBytesReader close the connection
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, int64(h.limits.MaxRequestBytes)+envelopeBytes))
	if err == nil {
		return body, nil
	}
	room.release()
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return nil, status.Errorf(codes.ResourceExhausted, "gateway: the request exceeds the limit of %d bytes", h.limits.MaxRequestBytes)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil, status.Errorf(codes.DeadlineExceeded, "gateway: the request did not arrive within %v", h.limits.RequestTimeout)
	}
	return nil, status.Errorf(codes.InvalidArgument, "gateway: read request: %v", err)
}

// negotiate checks the HTTP method and content type of r, and fills in the defaults of a
// GET request. If it returns false, it has responded with an error.
func (m *method) negotiate(w http.ResponseWriter, r *http.Request) bool {
	allowed, types := []string{http.MethodPost}, []string{jsonType, "application/proto"}
	if m.streams {
		types = []string{jsonType, "application/connect+json", "application/connect+proto"}
	} else if m.level == descriptorpb.MethodOptions_NO_SIDE_EFFECTS {
		allowed = append(allowed, http.MethodGet)
	}
	given, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if r.Method == http.MethodGet {
		query := r.URL.Query()
		if len(allowed) > 1 && m.fieldsIn(query) {
			refuseFields(w)
			return false
		}
		query.Set("encoding", cmp.Or(query.Get("encoding"), "json"))
		query.Set("message", query.Get("message"))
		given, r.URL.RawQuery = "application/"+query.Get("encoding"), query.Encode()
	}
	switch { // Connect requires the code "unknown" for both statuses
	case !slices.Contains(allowed, r.Method):
		w.Header().Set("Allow", strings.Join(allowed, ", "))
		refuse(w, http.StatusMethodNotAllowed, connect.CodeUnknown, "%s does not accept %.20s; use POST (with curl, -d '{}'). "+
			"GET works only for unary methods with idempotency_level = NO_SIDE_EFFECTS", m.path, r.Method)
	case !slices.Contains(types, given):
		refuse(w, http.StatusUnsupportedMediaType, connect.CodeUnknown, "unsupported content type %.100q; use %s "+
			"(with curl, -H 'Content-Type: application/json')", given, strings.Join(types, " or "))
	default:
		r.Header.Set("Content-Type", given)
		return true
	}
	return false
}

// fieldsIn reports whether query has a field of the request as a parameter, and no message.
// Connect requires a server to ignore unknown parameters, but its clients always send a message.
// Ignoring this parameter would answer a different request than the one that the caller meant.
func (m *method) fieldsIn(query url.Values) bool {
	if query.Has("message") {
		return false
	}
	fields := m.request.Descriptor().Fields()
	for key := range query {
		reserved := slices.Contains([]string{"encoding", "base64", "compression", "connect"}, key)
		if !reserved && (fields.ByJSONName(key) != nil || fields.ByTextName(key) != nil) {
			return true
		}
	}
	return false
}

// refuseFields responds to a GET request whose fields are in the wrong place.
func refuseFields(w http.ResponseWriter) {
	refuse(w, http.StatusBadRequest, connect.CodeInvalidArgument, "a GET request takes its fields as JSON in the "+
		`query parameter "message" (with curl, -G --data-urlencode 'message={...}'), not in other parameters or a body`)
}

// refuse responds with an error that has a more specific HTTP status than its code implies.
func refuse(w http.ResponseWriter, httpStatus int, code connect.Code, format string, args ...any) {
	w.Header().Set("Content-Type", jsonType)
	markNotExecuted(w.Header())
	w.WriteHeader(httpStatus)
	body := map[string]string{"code": code.String(), "message": "gateway: " + fmt.Sprintf(format, args...)}
	_ = json.NewEncoder(w).Encode(body) //nolint:errchkjson // fails only if the caller is gone
}

// reject responds, in the protocol of r, with the status error of a call that was not executed.
func reject(w http.ResponseWriter, r *http.Request, err error) {
	markNotExecuted(w.Header())
	_ = connecthttp.NewErrorWriter().Write(w, r, connectError(err)) // fails only if the caller is gone
}

// markNotExecuted adds the trailer for a call that was not executed, in both of its HTTP forms.
func markNotExecuted(header http.Header) {
	header.Set(outcomeKey, outcomeNotExecuted)
	header.Set(trailerPrefix+outcomeKey, outcomeNotExecuted)
}
