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

// DefaultPrefix is the default value of [Config.Prefix].
const DefaultPrefix = "protocluster"

// Config specifies how to reach etcd and where to store a cluster's data. A zero field
// selects the default, which usually comes from etcdctl's environment variables.
type Config struct {
	// Endpoints lists the client addresses of the etcd servers, as host:port or as http
	// or https URLs. List every server, so that the node can tolerate the loss of some.
	// The default is the comma-separated list in ETCDCTL_ENDPOINTS, or else
	// 127.0.0.1:2379. Proxy settings are ignored.
	Endpoints []string
	// Username is the etcd user to log in as. The default is ETCDCTL_USER, which has the
	// form name or name:password. A node that authenticates with a client certificate
	// needs no username.
	Username string
	// Password is the user's password. The default is the password in ETCDCTL_USER, or
	// else ETCDCTL_PASSWORD.
	Password string
	// PasswordFile names a file that contains the password. It overrides Password and is
	// reread at each login.
	PasswordFile string
	// TLS enables and configures TLS. If it is nil, TLS is used when the endpoints are
	// https URLs or when ETCDCTL_CACERT, ETCDCTL_CERT or ETCDCTL_KEY is set. Those
	// variables then configure it, and each new connection rereads the files if they have
	// changed.
	TLS *tls.Config
	// Prefix is the key prefix. Each cluster stores its keys under Prefix/name/. The
	// default is [DefaultPrefix].
	Prefix string
}

// An Option configures a [Provider].
type Option func(*Config)

// WithConfig replaces the whole configuration, including the effects of earlier options.
func WithConfig(config Config) Option { return func(c *Config) { *c = config } }

// WithEndpoints sets [Config.Endpoints].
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

// address returns the endpoints as errors show them.
func (c Config) address() string { return strings.Join(c.redactedEndpoints(), ",") }

// user returns the username and its current password. The name is empty if the node does
// not log in.
func (c Config) user() (name, password string, err error) {
	name, password = c.Username, c.Password
	if name == "" {
		user, inUser, _ := strings.Cut(os.Getenv(userVariable), ":")
		name, password = user, cmp.Or(password, inUser)
	}
	if c.PasswordFile != "" {
		if password, err = textfile.Token(c.PasswordFile); err != nil {
			return "", "", fmt.Errorf("etcd: reading the password file: %w", err)
		}
	}
	password = cmp.Or(password, os.Getenv(passwordVariable))
	switch {
	case name == "" && c.PasswordFile+c.Password != "":
		return "", "", errors.New("etcd: a password is set without a username; set Username or " + userVariable)
	case name != "" && password == "":
		return "", "", fmt.Errorf("etcd: the user %q has no password; set Password, PasswordFile or %s", name, passwordVariable)
	}
	return name, password, nil
}

// validate returns the errors in c that can be detected without contacting etcd.
func (c Config) validate() error {
	var errs []error
	fault := func(format string, args ...any) { errs = append(errs, fmt.Errorf("etcd: "+format, args...)) }
	schemes := make(map[string]bool)
	for _, endpoint := range c.endpoints() {
		scheme, host := "", endpoint
		if u, err := url.Parse(endpoint); err == nil && strings.Contains(endpoint, "://") {
			scheme, host = u.Scheme, u.Host
		}
		schemes[scheme] = true
		_, port, err := net.SplitHostPort(host)
		if err != nil || port == "" || strings.ContainsAny(host, "@?") || scheme != "" && scheme != "http" && scheme != "https" {
			fault("the endpoint %q is neither host:port, such as 127.0.0.1:2379, nor an http(s) URL with a port", redact.URL(endpoint))
		}
	}
	if len(schemes) > 1 {
		fault("the endpoints %v use different schemes; use the same scheme for all of them", c.redactedEndpoints())
	}
	if schemes["http"] && c.TLS != nil {
		fault("the endpoints %v are http URLs, but TLS is set; use https or leave TLS nil", c.redactedEndpoints())
	}
	folders := strings.FieldsFunc(c.prefix(), func(r rune) bool { return r == '/' })
	if plain := strings.Join(folders, "/"); plain != strings.TrimPrefix(c.prefix(), "/") {
		fault("the prefix %q has an extra slash; write it as %q", c.prefix(), plain)
	}
	_, _, err := c.user()
	return errors.Join(append(errs, err)...)
}
