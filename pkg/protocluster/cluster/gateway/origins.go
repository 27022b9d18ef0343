package gateway

import (
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"connectrpc.com/connect/v2"
)

// WithOrigins lets web pages from the given origins, such as "https://shop.example", call
// the handler from [NewHandler], with the user's cookies. By default, the handler rejects
// all cross-origin requests. [Register] ignores this option.
func WithOrigins(origins ...string) Option {
	return func(g *gateway) { g.origins = append(g.origins, origins...) }
}

// exposedHeaders lists the response headers that a page from another origin may read.
const exposedHeaders = outcomeKey + ", " + pushbackKey + ", " + trailerPrefix + outcomeKey + ", " + trailerPrefix + pushbackKey +
	", Retry-After, " + spreadHeader

// origins lists the origins that may make cross-origin requests, as browsers spell them.
type origins []string

func newOrigins(given []string) (origins, error) {
	var o origins
	for _, origin := range given {
		origin = strings.TrimSuffix(strings.ToLower(origin), "/")
		u, err := url.Parse(origin)
		if err != nil || u.Host == "" || origin != u.Scheme+"://"+u.Host || strings.Contains(origin, "*") {
			return nil, fmt.Errorf("gateway: invalid origin %q; use scheme://host[:port] without wildcards", origin)
		}
		o = append(o, strings.TrimSuffix(origin, map[string]string{"http": ":80", "https": ":443"}[u.Scheme]))
	}
	return o, nil
}

// AllowOrigin lets a page from a listed origin read the response to r, and reports whether r was a preflight request that
// it has answered. Package service calls it before it refuses a request.
func (h *handler) AllowOrigin(w http.ResponseWriter, r *http.Request) (answered bool) {
	return slices.Contains(h.origins, r.Header.Get("Origin")) && !h.origins.admit(w, r)
}

// admit applies the cross-origin policy. If it returns false, it has responded to r.
func (o origins) admit(w http.ResponseWriter, r *http.Request) bool {
	origin := r.Header.Get("Origin")
	if !slices.Contains(o, origin) {
		probe := *r
		probe.Method = http.MethodPost // Check allows every GET, but even a GET activates a grain
		if new(http.CrossOriginProtection).Check(&probe) == nil && !rebound(r, origin) {
			return true
		}
		refuse(w, http.StatusForbidden, connect.CodePermissionDenied,
			"requests from the origin %.100q are not allowed; list it in gateway.WithOrigins", origin)
		return false
	}
	header := w.Header()
	header.Add("Vary", "Origin")
	header.Set("Access-Control-Allow-Origin", origin)
	header.Set("Access-Control-Allow-Credentials", "true")
	if r.Method != http.MethodOptions {
		header.Set("Access-Control-Expose-Headers", exposedHeaders)
		return true
	}
	header.Set("Access-Control-Allow-Headers", r.Header.Get("Access-Control-Request-Headers"))
	header.Set("Access-Control-Max-Age", "600")
	w.WriteHeader(http.StatusNoContent)
	return false
}

// rebound reports whether r could be part of a DNS rebinding attack: a page that was loaded
// without TLS from a domain other than localhost has reached a loopback address.
func rebound(r *http.Request, origin string) bool {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	page, err := url.Parse(origin)
	return err == nil && page.Scheme == "http" && local != nil && local.IP.IsLoopback() &&
		net.ParseIP(page.Hostname()) == nil && !strings.HasSuffix("."+page.Hostname(), ".localhost")
}
