package service

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"

	"github.com/protocluster/workshop/internal/program"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/automanaged"
	"github.com/protocluster/workshop/pkg/protocluster/internal/providers"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// Values of -provider.
const (
	providerAutomanaged = "automanaged"
	providerConsul      = "consul"
	providerDatabase    = "database"
	providerEtcd        = "etcd"
	providerKubernetes  = "kubernetes"
	storeProviders      = providerDatabase + ", " + providerConsul + ", " + providerEtcd + " or " + providerKubernetes
	allProviders        = providerAutomanaged + ", " + storeProviders
)

const providerPackages = "github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/"

// providerConfig holds the flags of the membership providers.
type providerConfig struct {
	name string

	database cluster.ViewStore // set by openStore, or by complete if the state is in memory

	bind, seeds string // for automanaged

	imported providers.Flags // for the providers that need an import
}

func (c *providerConfig) flags(flags *flag.FlagSet, provider string) {
	usage := "membership `provider`: " + allProviders + "; database keeps the membership in -store"
	if provider == "" {
		usage += " (default: database with -store, or else automanaged)"
	}
	flags.StringVar(&c.name, "provider", provider, usage)
	flags.StringVar(&c.bind, "bind", "", "`host:port` to listen on for automanaged gossip (default: the first free "+
		"local address in -seeds, or else any free port)")
	flags.StringVar(&c.seeds, "seeds", "", "comma-separated `host:port` list of automanaged gossip endpoints to join through")
	flags.StringVar(&c.imported.Consul.Address, "consul", "", "`host:port` or URL of the local Consul agent "+
		"(default: CONSUL_HTTP_ADDR, or else localhost:8500)")
	flags.StringVar(&c.imported.Consul.TokenFile, "consul-token-file", "", "`file` containing the Consul token, "+
		"reread for each request (default: CONSUL_HTTP_TOKEN_FILE, or else CONSUL_HTTP_TOKEN)")
	flags.StringVar(&c.imported.Consul.Prefix, "consul-prefix", "",
		"key `prefix` for all clusters in Consul's key-value store (default: protocluster)")
	flags.StringVar(&c.imported.Etcd.Endpoints, "etcd", "", "comma-separated `host:port` list or URLs of the etcd servers (default: "+
		"ETCDCTL_ENDPOINTS, or else 127.0.0.1:2379)")
	flags.StringVar(&c.imported.Etcd.Username, "etcd-user", "", "user `name` for etcd (default: ETCDCTL_USER)")
	flags.StringVar(&c.imported.Etcd.PasswordFile, "etcd-password-file", "",
		"`file` containing the etcd password, reread when etcd rejects it (default: ETCDCTL_PASSWORD)")
	flags.StringVar(&c.imported.Etcd.Prefix, "etcd-prefix", "",
		"key `prefix` for all clusters in etcd, without a trailing slash (default: protocluster)")
	flags.StringVar(&c.imported.Kubernetes.Server, "kubernetes", "",
		"`URL` of the Kubernetes API server or of kubectl proxy (default: the pod's API server)")
	flags.StringVar(&c.imported.Kubernetes.TokenFile, "kubernetes-token-file", "",
		"`file` containing the API server token, reread for each request (default: the pod's token, or none with -kubernetes)")
	flags.StringVar(&c.imported.Kubernetes.Namespace, "kubernetes-namespace", "",
		"`namespace` of the cluster's ConfigMaps (default: the pod's namespace)")
}

// provider returns the selected provider without contacting it. The error lists every
// invalid setting. The caller must have called checkImport.
func (c *providerConfig) provider(ctx context.Context) (cluster.Provider, error) {
	switch c.name {
	case providerAutomanaged:
		return automanaged.NewWith(automanaged.Config{Bind: c.bind, Seeds: program.List(c.seeds)}), c.checkUnusedFlags()
	case providerDatabase:
		if c.database == nil {
			return nil, errors.Join(c.checkUnusedFlags(), fmt.Errorf("member: -provider %s requires -store; set it to a SQLite file or "+
				"a PostgreSQL URL, or use -provider %s", providerDatabase, providerAutomanaged))
		}
		return c.database, c.checkUnusedFlags()
	case providerConsul, providerEtcd, providerKubernetes:
		provider := providers.Lookup(c.name)(c.imported)
		return provider, errors.Join(c.checkUnusedFlags(), provider.Check(ctx, remote.TCP{}))
	}
	return nil, fmt.Errorf("member: unknown -provider %q; use %s", c.name, allProviders)
}

// checkImport returns an error if the selected provider needs an import that the program lacks.
func (c *providerConfig) checkImport() error {
	needsImport := slices.Contains([]string{providerConsul, providerEtcd, providerKubernetes}, c.name)
	if !needsImport || providers.Lookup(c.name) != nil {
		return nil
	}
	return fmt.Errorf("member: -provider %s is not linked into this program; add this line to its main.go, run go mod tidy, "+
		"and build it again:\n\timport _ %q", c.name, providerPackages+c.name)
}

// A providerFlag is a flag that applies to only one provider.
type providerFlag struct {
	provider, name string
	value          *string
}

// unusedFlags returns the flags that have a value but belong to another provider.
func (c *providerConfig) unusedFlags() []providerFlag {
	return slices.DeleteFunc([]providerFlag{
		{providerAutomanaged, "bind", &c.bind},
		{providerAutomanaged, "seeds", &c.seeds},
		{providerConsul, "consul", &c.imported.Consul.Address},
		{providerConsul, "consul-token-file", &c.imported.Consul.TokenFile},
		{providerConsul, "consul-prefix", &c.imported.Consul.Prefix},
		{providerEtcd, "etcd", &c.imported.Etcd.Endpoints},
		{providerEtcd, "etcd-user", &c.imported.Etcd.Username},
		{providerEtcd, "etcd-password-file", &c.imported.Etcd.PasswordFile},
		{providerEtcd, "etcd-prefix", &c.imported.Etcd.Prefix},
		{providerKubernetes, "kubernetes", &c.imported.Kubernetes.Server},
		{providerKubernetes, "kubernetes-token-file", &c.imported.Kubernetes.TokenFile},
		{providerKubernetes, "kubernetes-namespace", &c.imported.Kubernetes.Namespace},
	}, func(f providerFlag) bool { return f.provider == c.name || *f.value == "" })
}

// dropUnusedFlags clears the defaults that belong to another provider, so that a program with
// such defaults can still be started with any provider.
func (c *providerConfig) dropUnusedFlags(isSet func(name string) bool) {
	for _, f := range c.unusedFlags() {
		if !isSet(f.name) {
			*f.value = ""
		}
	}
}

// checkUnusedFlags returns an error for each flag that is set but belongs to another provider.
func (c *providerConfig) checkUnusedFlags() error {
	var errs []error
	for _, f := range c.unusedFlags() {
		errs = append(errs, fmt.Errorf("member: -%s does not apply to -provider %s; remove it, or use -provider %s",
			f.name, c.name, f.provider))
	}
	return errors.Join(errs...)
}
