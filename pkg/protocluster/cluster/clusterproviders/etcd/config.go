package etcd

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"strings"

	"github.com/protocluster/workshop/internal/textfile"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/redact"
)

// DefaultPrefix is what the keys of all clusters begin with.
const DefaultPrefix = "protocluster"

// Config says where etcd is and what a cluster may call its own there. The zero value
// of a field means its default, and that is mostly what one of the environment variables
// of etcdctl says.
type Config struct {
	// Endpoints are where etcd's servers listen to clients: host:port, or http or https
	// URLs. Name all servers, so that the node can do without some of them. Default:
	// ETCDCTL_ENDPOINTS, a list with commas, else 127.0.0.1:2379. No proxy is used.
	Endpoints []string
	// Username is what etcd's access control knows the node by. Default: the name in
	// ETCDCTL_USER, which may also be name:password. A node whose certificate says who
	// it is needs none.
	Username string
	// Password is that of Username. Default: ETCDCTL_PASSWORD, or that in ETCDCTL_USER.
	Password string
	// PasswordFile holds the password instead, and is read again when etcd does not
	// accept the last one.
	PasswordFile string
	// TLS makes the connections encrypted ones. Default: if an endpoint is an https URL,
	// or one of them is set, what ETCDCTL_CACERT, ETCDCTL_CERT and ETCDCTL_KEY say; the
	// certificate is read again for each connection.
	TLS *tls.Config
	// Prefix is what the keys of all clusters begin with, before a slash. Default:
	// DefaultPrefix.
	Prefix string
}

// Option sets one property of a Provider.
type Option func(*Config)

// WithConfig replaces all that was configured before.
func WithConfig(config Config) Option { return func(c *Config) { *c = config } }

// WithEndpoints sets Config.Endpoints.
func WithEndpoints(endpoints ...string) Option {
	return func(c *Config) { c.Endpoints = endpoints }
}

const (
	endpointsVariable = "ETCDCTL_ENDPOINTS"
	userVariable      = "ETCDCTL_USER"
	passwordVariable  = "ETCDCTL_PASSWORD"
	caVariable        = "ETCDCTL_CACERT"
	certVariable      = "ETCDCTL_CERT"
	keyVariable       = "ETCDCTL_KEY"
)

func (c Config) prefix() string { return cmp.Or(c.Prefix, DefaultPrefix) }

func (c Config) endpoints() []string {
	if len(c.Endpoints) > 0 {
		return c.Endpoints
	}
	return strings.Split(cmp.Or(os.Getenv(endpointsVariable), "127.0.0.1:2379"), ",")
}

// redactedEndpoints returns the endpoints without credentials, for logs and errors.
func (c Config) redactedEndpoints() []string {
	var all []string
	for _, endpoint := range c.endpoints() {
		all = append(all, redact.URL(endpoint))
	}
	return all
}

// user is who the node is, and its password of this moment. Both are "" if it does not
// say who it is.
func (c Config) user() (name, password string, err error) {
	name, password = c.Username, c.Password
	if name == "" {
		user, inUser, _ := strings.Cut(os.Getenv(userVariable), ":")
		name, password = user, cmp.Or(password, inUser)
	}
	if c.PasswordFile != "" {
		if password, err = textfile.Token(c.PasswordFile); err != nil {
			return "", "", fmt.Errorf("etcd: the password's file: %w", err)
		}
	}
	password = cmp.Or(password, os.Getenv(passwordVariable))
	switch {
	case name == "" && c.PasswordFile+c.Password != "":
		return "", "", errors.New("etcd: there is a password, and nobody whose it is; set Username, or " + userVariable)
	case name != "" && password == "":
		return "", "", fmt.Errorf("etcd: the user %q has no password; set Password, PasswordFile or %s", name, passwordVariable)
	}
	return name, password, nil
}

// encryption is nil if connections are not encrypted.
func (c Config) encryption() (*tls.Config, error) {
	if c.TLS != nil {
		return c.TLS.Clone(), nil
	}
	ca, cert, key := os.Getenv(caVariable), os.Getenv(certVariable), os.Getenv(keyVariable)
	if ca+cert+key == "" && !strings.HasPrefix(c.endpoints()[0], "https://") {
		return nil, nil //nolint:nilnil // as Config.TLS has it: none
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if ca != "" {
		var err error
		if config.RootCAs, err = textfile.CertPool(ca); err != nil {
			return nil, fmt.Errorf("etcd: %s: %w", caVariable, err)
		}
	}
	if cert+key != "" {
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			pair, err := textfile.KeyPair(cert, key)
			return &pair, err
		}
		if _, err := config.GetClientCertificate(nil); err != nil {
			return nil, fmt.Errorf("etcd: %s and %s: %w", certVariable, keyVariable, err)
		}
	}
	return config, nil
}

// faults are what is wrong with c as far as can be seen without etcd.
func (c Config) faults() error {
	var faults []error
	fault := func(format string, args ...any) { faults = append(faults, fmt.Errorf("etcd: "+format, args...)) }
	schemes := make(map[string]bool)
	for _, endpoint := range c.endpoints() {
		scheme, host := "", endpoint
		if u, err := url.Parse(endpoint); err == nil && strings.Contains(endpoint, "://") {
			scheme, host = u.Scheme, u.Host
		}
		schemes[scheme] = true
		_, port, err := net.SplitHostPort(host)
		if err != nil || port == "" || strings.ContainsAny(host, "@?") || scheme != "" && scheme != "http" && scheme != "https" {
			fault("the endpoint %q is neither host:port, such as 127.0.0.1:2379, nor an http or https URL with a port", redact.URL(endpoint))
		}
	}
	if len(schemes) > 1 {
		fault("the endpoints %v are not all encrypted, or not all not; write all of them in the same way", c.redactedEndpoints())
	}
	if schemes["http"] && c.TLS != nil {
		fault("the endpoints %v are http URLs, and there is a TLS; write https, or leave TLS out", c.redactedEndpoints())
	}
	folders := strings.FieldsFunc(c.prefix(), func(r rune) bool { return r == '/' })
	if plain := strings.Join(folders, "/"); plain != strings.TrimPrefix(c.prefix(), "/") {
		fault("the prefix %q has a slash too many; write it as %q", c.prefix(), plain)
	}
	_, _, err := c.user()
	return errors.Join(append(faults, err)...)
}
