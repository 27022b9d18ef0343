// Package hostcheck checks the Host header of HTTP requests.
//
// The owner of any domain can point it at this machine, and so give a web page access to a port (DNS rebinding). The listener's
// address proves nothing, because a container's port may be published on a loopback address.
package hostcheck

import (
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// Any allows every name.
const Any = "*"

// Names lists the host names that requests may use, besides IP addresses. An empty list allows localhost, and any name over TLS,
// where the browser has checked the name against the certificate.
type Names []string

// Validate returns an error that says how to write the names, if one is invalid.
func (n Names) Validate() error {
	for _, name := range n {
		if name != Any && !isIP(name) && (name == "" || strings.ContainsAny(name, ":/* ")) {
			return fmt.Errorf("invalid host %q; use names without a scheme, port or wildcard, such as shop.example, "+
				"or * alone to allow any name", name)
		}
	}
	return nil
}

// Check returns an error if the host of r is not allowed. The error names the setting that holds the list.
func (n Names) Check(r *http.Request, setting string) error {
	host := bare(r.Host)
	listed := slices.ContainsFunc(n, func(name string) bool { return name == Any || bare(name) == host })
	byDefault := len(n) == 0 && (host == "localhost" || r.TLS != nil)
	if listed || byDefault || isIP(host) || r.Host == "" { // browsers always send a host, but some health checks do not
		return nil
	}
	return fmt.Errorf("requests for the host %.100q are not allowed; add it to %s, or set that to * to allow any name; "+
		"if a proxy replaced the caller's host with this one, make it forward the Host header instead "+
		"(in nginx, proxy_set_header Host $http_host)", host, setting)
}

// bare returns the name in a Host header, in lower case and without a port or a final dot.
func bare(host string) string {
	return strings.ToLower(strings.TrimSuffix((&url.URL{Host: host}).Hostname(), "."))
}

func isIP(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil
}
