package gateway

import (
	"fmt"
	"net/http"

	"connectrpc.com/connect/v2"
)

// WithHosts lists the host names, such as "shop.example", by which callers reach the handler from [NewHandler]. It rejects other
// names, so that the pages of another domain can't call it through DNS rebinding. IP addresses are always allowed, and "*" allows
// any name. By default, the handler accepts localhost, and any name over TLS.
//
// [Register] ignores this option, and so does package service, which has the flag -api-hosts.
func WithHosts(names ...string) Option {
	return func(g *gateway) { g.hosts = append(g.hosts, names...) }
}

func (g *gateway) checkHosts() error {
	if err := g.hosts.Validate(); err != nil {
		return fmt.Errorf("gateway: WithHosts: %w", err)
	}
	return nil
}

// admitHost checks the host of r. If it returns false, it has responded to r.
func (g *gateway) admitHost(w http.ResponseWriter, r *http.Request) bool {
	if r.Context().Value(http.LocalAddrContextKey) == nil { // no server has received it, as in a test
		return true
	}
	err := g.hosts.Check(r, "gateway.WithHosts")
	if err != nil {
		refuse(w, http.StatusForbidden, connect.CodePermissionDenied, "%v", err)
	}
	return err == nil
}
