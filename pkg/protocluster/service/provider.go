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
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/kubernetes"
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
	providers           = providerAutomanaged + ", " + storeProviders
)

// providerConfig holds the flags of the membership providers.
type providerConfig struct {
	name string

	database cluster.ViewStore // set by openStore, or by complete if the state is in memory

	bind, seeds string // for automanaged

	consul, consulTokenFile, consulPrefix string

	etcd, etcdUser, etcdPasswordFile, etcdPrefix string

	kubernetes, kubernetesTokenFile, kubernetesNamespace string
}

func (c *providerConfig) flags(flags *flag.FlagSet, provider string) {
	usage := "membership `provider`: " + providers + "; database keeps the membership in -store"
	if provider == "" {
		usage += " (default: database with -store, or else automanaged)"
	}
	flags.StringVar(&c.name, "provider", provider, usage)
	flags.StringVar(&c.bind, "bind", "", "`host:port` to listen on for automanaged gossip (default: the first free "+
		"local address in -seeds, or else any free port)")
	flags.StringVar(&c.seeds, "seeds", "", "comma-separated `host:port` list of automanaged gossip endpoints to join through")
	flags.StringVar(&c.consul, "consul", "", "`host:port` or URL of the local Consul agent (default: CONSUL_HTTP_ADDR, "+
		"or else localhost:8500)")
	flags.StringVar(&c.consulTokenFile, "consul-token-file", "", "`file` containing the Consul token, reread for each "+
		"request (default: CONSUL_HTTP_TOKEN_FILE, or else CONSUL_HTTP_TOKEN)")
	flags.StringVar(&c.consulPrefix, "consul-prefix", "",
		"key `prefix` for all clusters in Consul's key-value store (default: "+consul.DefaultPrefix+")")
	flags.StringVar(&c.etcd, "etcd", "", "comma-separated `host:port` list or URLs of the etcd servers (default: "+
		"ETCDCTL_ENDPOINTS, or else 127.0.0.1:2379)")
	flags.StringVar(&c.etcdUser, "etcd-user", "", "user `name` for etcd (default: ETCDCTL_USER)")
	flags.StringVar(&c.etcdPasswordFile, "etcd-password-file", "",
		"`file` containing the etcd password, reread when etcd rejects it (default: ETCDCTL_PASSWORD)")
	flags.StringVar(&c.etcdPrefix, "etcd-prefix", "",
		"key `prefix` for all clusters in etcd, without a trailing slash (default: "+etcd.DefaultPrefix+")")
	flags.StringVar(&c.kubernetes, "kubernetes", "",
		"`URL` of the Kubernetes API server or of kubectl proxy (default: the pod's API server)")
	flags.StringVar(&c.kubernetesTokenFile, "kubernetes-token-file", "",
		"`file` containing the API server token, reread for each request (default: the pod's token, or none with -kubernetes)")
	flags.StringVar(&c.kubernetesNamespace, "kubernetes-namespace", "",
		"`namespace` of the cluster's ConfigMaps (default: the pod's namespace)")
}

// provider returns the selected provider without contacting it. The error lists every
// invalid setting.
func (c *providerConfig) provider(ctx context.Context) (cluster.Provider, error) {
	var provider interface {
		cluster.Provider
		cluster.Checker
	}
	switch c.name {
	case providerAutomanaged:
		return automanaged.NewWith(automanaged.Config{Bind: c.bind, Seeds: program.List(c.seeds)}), c.checkUnusedFlags()
	case providerDatabase:
		if c.database == nil {
			return nil, errors.Join(c.checkUnusedFlags(), fmt.Errorf("member: -provider %s requires -store; set it to a SQLite file or "+
				"a PostgreSQL URL, or use -provider %s", providerDatabase, providerAutomanaged))
		}
		return c.database, c.checkUnusedFlags()
	case providerConsul:
		provider = consul.New(consul.WithConfig(consul.Config{Address: c.consul, TokenFile: c.consulTokenFile, Prefix: c.consulPrefix}))
	case providerEtcd:
		provider = etcd.New(etcd.WithConfig(etcd.Config{
			Endpoints: program.List(c.etcd), Username: c.etcdUser, PasswordFile: c.etcdPasswordFile, Prefix: c.etcdPrefix,
		}))
	case providerKubernetes:
		provider = kubernetes.New(kubernetes.WithConfig(kubernetes.Config{
			Server: c.kubernetes, TokenFile: c.kubernetesTokenFile, Namespace: c.kubernetesNamespace,
		}))
	default:
		return nil, fmt.Errorf("member: unknown -provider %q; use %s", c.name, providers)
	}
	return provider, errors.Join(c.checkUnusedFlags(), provider.Check(ctx, remote.TCP{}))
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
		{providerConsul, "consul", &c.consul},
		{providerConsul, "consul-token-file", &c.consulTokenFile},
		{providerConsul, "consul-prefix", &c.consulPrefix},
		{providerEtcd, "etcd", &c.etcd},
		{providerEtcd, "etcd-user", &c.etcdUser},
		{providerEtcd, "etcd-password-file", &c.etcdPasswordFile},
		{providerEtcd, "etcd-prefix", &c.etcdPrefix},
		{providerKubernetes, "kubernetes", &c.kubernetes},
		{providerKubernetes, "kubernetes-token-file", &c.kubernetesTokenFile},
		{providerKubernetes, "kubernetes-namespace", &c.kubernetesNamespace},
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
