package kubernetes

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/protocluster/workshop/internal/textfile"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/redact"
)

// Config specifies how to reach the API server and which namespace stores the cluster's
// view. The zero value is correct for a process that runs in a pod.
type Config struct {
	// Server is the API server's URL. The default is the in-cluster address. Outside a
	// pod, you can run kubectl proxy and use http://127.0.0.1:8001. Proxy environment
	// variables are ignored.
	Server string
	// TokenFile names a file that contains a bearer token. It is reread for each request.
	// If Server is empty, the default is the token of the pod's service account.
	// Otherwise, the default is no token.
	TokenFile string
	// TLS specifies the CAs to trust and an optional client certificate. If Server is
	// empty, the default is the service account's CA, which is reread for each connection
	// so that it can be rotated. Otherwise, the default is the system's CAs.
	TLS *tls.Config
	// Namespace is the namespace of the ConfigMaps. The default is the pod's namespace,
	// or else "default".
	Namespace string

	account string // the service account directory; empty means the standard location
	caFile  string // if set, supplies TLS.RootCAs for each new connection
}

// An Option configures a [Provider].
type Option func(*Config)

// WithConfig replaces the whole configuration, including the effects of earlier options.
func WithConfig(config Config) Option { return func(c *Config) { *c = config } }

// WithNamespace sets [Config.Namespace].
func WithNamespace(name string) Option { return func(c *Config) { c.Namespace = name } }

const (
	hostVariable = "KUBERNETES_SERVICE_HOST"
	portVariable = "KUBERNETES_SERVICE_PORT"
)

// inAccount returns the path of a file in the service account directory.
func (c Config) inAccount(name string) string {
	return filepath.Join(cmp.Or(c.account, "/var/run/secrets/kubernetes.io/serviceaccount"), name)
}

// complete returns c with its defaults filled in, and all configuration errors.
func (c Config) complete() (Config, error) {
	var errs []error
	fault := func(format string, args ...any) {
		errs = append(errs, fmt.Errorf("kubernetes: "+format, args...))
	}
	if c.Server == "" {
		errs = append(errs, c.asPod())
	} else if u, err := url.Parse(c.Server); err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		fault("the server %q is not a URL; use the form https://10.0.0.1:6443", redact.URL(c.Server))
	}
	c.Server = strings.TrimRight(c.Server, "/")
	if c.Namespace == "" {
		text, _ := textfile.Token(c.inAccount("namespace")) // missing outside a pod
		c.Namespace = cmp.Or(text, "default")
	}
	if !isLabel(c.Namespace) {
		fault("the namespace %q is invalid; use only lowercase letters, digits and hyphens", c.Namespace)
	}
	if c.TokenFile != "" {
		if _, err := textfile.Token(c.TokenFile); err != nil {
			fault("reading the token file: %w", err)
		}
	}
	return c, errors.Join(errs...)
}

// asPod fills in the in-cluster configuration.
func (c *Config) asPod() error {
	host, port := os.Getenv(hostVariable), os.Getenv(portVariable)
	if host == "" || port == "" {
		return errors.New("kubernetes: not running in a pod: " + hostVariable + " and " + portVariable +
			" are not set; set Server, for example to http://127.0.0.1:8001 with kubectl proxy running")
	}
	c.Server = "https://" + net.JoinHostPort(host, port)
	c.TokenFile = cmp.Or(c.TokenFile, c.inAccount("token"))
	if c.TLS != nil {
		return nil
	}
	c.caFile = c.inAccount("ca.crt")
	roots, err := textfile.CertPool(c.caFile)
	if err != nil {
		return fmt.Errorf("kubernetes: reading the API server's CA: %w; mount the service account token in the pod", err)
	}
	c.TLS = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots}
	return nil
}
