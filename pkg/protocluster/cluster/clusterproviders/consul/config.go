package consul

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"

	"github.com/hashicorp/consul/api"

	"github.com/protocluster/workshop/internal/textfile"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/redact"
)

// DefaultPrefix is the default value of [Config.Prefix].
const DefaultPrefix = "protocluster"

// Config specifies how to reach Consul and where to store a cluster's data. A zero field
// selects the default, which usually comes from Consul's standard environment variables.
type Config struct {
	// Address is the address of a Consul agent: host:port, an http or https URL, or
	// unix:///path. Use the agent on the node's own machine. If several agents share one
	// address, the node may be listed more than once. The default is CONSUL_HTTP_ADDR, or
	// else localhost:8500.
	//
	// HTTP_PROXY, HTTPS_PROXY and NO_PROXY apply, except for localhost and for hosts
	// without a domain, such as consul:8500.
	Address string
	// Token is the node's ACL token. The default is CONSUL_HTTP_TOKEN.
	Token string
	// TokenFile names a file that contains the ACL token. It overrides Token and is
	// reread for each request. A pipe is read once. Unless Token is set, the default is
	// CONSUL_HTTP_TOKEN_FILE.
	TokenFile string
	// TLS enables and configures TLS. If it is nil, TLS is used when the address is an
	// https URL or CONSUL_HTTP_SSL is true. It is then configured by CONSUL_CACERT,
	// CONSUL_CAPATH, CONSUL_CLIENT_CERT, CONSUL_CLIENT_KEY, CONSUL_TLS_SERVER_NAME and
	// CONSUL_HTTP_SSL_VERIFY, and the files are reread when they change.
	TLS *tls.Config
	// Prefix is the key prefix in Consul's key-value store. Each cluster stores its keys
	// under Prefix/name/. The default is [DefaultPrefix].
	Prefix string
	// Service is the name under which members appear in Consul's service catalog. The
	// default is the cluster's name followed by "-protocluster", or just the cluster's
	// name if the ACL token allows only that.
	//
	// A protoactor-go cluster treats every instance of the service named after it as a
	// member, and the instance's tags as its kinds. When the service has the cluster's
	// name, the tags are therefore prefixed with "kind:".
	Service string
	// Datacenter is the datacenter that stores the view. The default is the agent's own,
	// which is usually correct.
	//
	// To join, a member creates a session for its agent's machine, so the datacenter's
	// servers must know that machine. A machine in another datacenter must be registered
	// there manually. Clients only read, and can use any agent that can reach the
	// datacenter.
	Datacenter string
	// Namespace and Partition select a Consul Enterprise namespace and admin partition.
	// The defaults are CONSUL_NAMESPACE and CONSUL_PARTITION.
	Namespace, Partition string
}

// An Option configures a [Provider].
type Option func(*Config)

// WithConfig replaces the whole configuration, including the effects of earlier options.
func WithConfig(config Config) Option { return func(c *Config) { *c = config } }

// WithAddress sets [Config.Address].
func WithAddress(address string) Option { return func(c *Config) { c.Address = address } }

// WithToken sets [Config.Token].
func WithToken(token string) Option { return func(c *Config) { c.Token = token } }

// WithTokenFile sets [Config.TokenFile].
func WithTokenFile(path string) Option { return func(c *Config) { c.TokenFile = path } }

// WithTLS sets [Config.TLS].
func WithTLS(t *tls.Config) Option { return func(c *Config) { c.TLS = t } }

// WithPrefix sets [Config.Prefix].
func WithPrefix(prefix string) Option { return func(c *Config) { c.Prefix = prefix } }

// WithService sets [Config.Service].
func WithService(name string) Option { return func(c *Config) { c.Service = name } }

// WithDatacenter sets [Config.Datacenter].
func WithDatacenter(name string) Option { return func(c *Config) { c.Datacenter = name } }

// WithNamespace sets [Config.Namespace].
func WithNamespace(name string) Option { return func(c *Config) { c.Namespace = name } }

func (c Config) prefix() string { return cmp.Or(c.Prefix, DefaultPrefix) }

// address returns the agent's address as configured.
func (c Config) address() string {
	return cmp.Or(c.Address, os.Getenv(api.HTTPAddrEnvName), "localhost:8500")
}

// credentials returns the token, and the name of its file if it has one.
func (c Config) credentials() (token, file string, err error) {
	file = c.TokenFile
	if c.Token == "" {
		file = cmp.Or(file, os.Getenv(api.HTTPTokenFileEnvName))
	}
	if file == "" {
		return cmp.Or(c.Token, os.Getenv(api.HTTPTokenEnvName)), "", nil
	}
	if token, err = textfile.Token(file); err != nil {
		return "", "", fmt.Errorf("consul: reading the token file: %w", err)
	}
	return token, file, nil
}

// validate returns the errors in c that can be detected without contacting Consul.
func (c Config) validate() error {
	var errs []error
	fault := func(format string, args ...any) { errs = append(errs, fmt.Errorf("consul: "+format, args...)) }
	address := c.address()
	scheme, rest, url := strings.Cut(address, "://")
	switch {
	case scheme != "unix" && redact.URL(address) != address:
		fault("the address %q contains credentials or a query; use WithToken or %s instead", redact.URL(address), api.HTTPTokenEnvName)
	case !url:
		if _, port, err := net.SplitHostPort(address); err != nil || port == "" {
			fault("the address %q is not host:port, such as 127.0.0.1:8500", address)
		}
	case scheme != "http" && scheme != "https" && scheme != "unix":
		fault("the address %q has the unsupported scheme %s; use host:port, http://, https:// or unix://", address, scheme)
	case rest == "":
		fault("the address %q has no host or path", address)
	}
	folders := strings.FieldsFunc(c.prefix(), func(r rune) bool { return r == '/' })
	if plain := strings.Join(folders, "/"); plain != c.prefix() {
		fault("the prefix %q has an extra slash; write it as %q", c.prefix(), plain)
	}
	return errors.Join(errs...)
}
