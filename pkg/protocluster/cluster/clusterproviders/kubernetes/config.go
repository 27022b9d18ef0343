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

// Config says where the API server is, and in which namespace a cluster keeps its view. In
// a pod the zero value is right.
type Config struct {
	// Server is the API server's URL. Default: that of the Kubernetes in one of whose pods
	// this process is. Outside of pods, kubectl proxy serves one at http://127.0.0.1:8001.
	// No proxy of the environment is used.
	Server string
	// TokenFile holds what the API server knows the node by, and is read again for each
	// request. Default: that of the pod's service account, but nothing if Server is set.
	TokenFile string
	// TLS is whom to trust as the API server, and maybe a certificate of the node's own.
	// Default: the pod's authority, but that of the system if Server is set.
	TLS *tls.Config
	// Namespace is where the ConfigMaps are. Default: the pod's, else "default".
	Namespace string

	account string // the folder of the pod's service account; "" is where Kubernetes puts it
	caFile  string // if set, supplies TLS.RootCAs for each new connection
}

// Option sets one property of a Provider.
type Option func(*Config)

// WithConfig replaces all that was configured before.
func WithConfig(config Config) Option { return func(c *Config) { *c = config } }

// WithNamespace sets Config.Namespace.
func WithNamespace(name string) Option { return func(c *Config) { c.Namespace = name } }

const (
	hostVariable = "KUBERNETES_SERVICE_HOST"
	portVariable = "KUBERNETES_SERVICE_PORT"
)

// inAccount is the path of a file that each pod has.
func (c Config) inAccount(name string) string {
	return filepath.Join(cmp.Or(c.account, "/var/run/secrets/kubernetes.io/serviceaccount"), name)
}

// complete is c with its defaults filled in, or all that is wrong with it.
func (c Config) complete() (Config, error) {
	var faults []error
	fault := func(format string, args ...any) { faults = append(faults, fmt.Errorf("kubernetes: "+format, args...)) }
	if c.Server == "" {
		faults = append(faults, c.asPod())
	} else if u, err := url.Parse(c.Server); err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		fault("the server %q is no URL; write it as https://10.0.0.1:6443", redact.URL(c.Server))
	}
	c.Server = strings.TrimRight(c.Server, "/")
	if c.Namespace == "" {
		text, _ := textfile.Token(c.inAccount("namespace")) // outside of pods there is none
		c.Namespace = cmp.Or(text, "default")
	}
	if !isLabel(c.Namespace) {
		fault("the namespace %q cannot be; a name has small letters, digits and hyphens", c.Namespace)
	}
	if c.TokenFile != "" {
		if _, err := os.ReadFile(c.TokenFile); err != nil {
			fault("the token's file: %w", err)
		}
	}
	return c, errors.Join(faults...)
}

// asPod fills in what Kubernetes tells each pod.
func (c *Config) asPod() error {
	host, port := os.Getenv(hostVariable), os.Getenv(portVariable)
	if host == "" || port == "" {
		return errors.New("kubernetes: this process is in no pod, as " + hostVariable + " and " + portVariable +
			" are not set; set Server, such as http://127.0.0.1:8001 while kubectl proxy runs")
	}
	c.Server = "https://" + net.JoinHostPort(host, port)
	c.TokenFile = cmp.Or(c.TokenFile, c.inAccount("token"))
	if c.TLS != nil {
		return nil
	}
	c.caFile = c.inAccount("ca.crt")
	roots, err := textfile.CertPool(c.caFile)
	if err != nil {
		return fmt.Errorf("kubernetes: whom to trust as the API server: %w; let the pod have the token of its service account", err)
	}
	c.TLS = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots}
	return nil
}
