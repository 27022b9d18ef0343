package main

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/protocluster/workshop/internal/servers"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/automanaged"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/kubernetes"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
)

// discovery describes how the nodes find each other: by gossip, or through Consul, etcd
// or Kubernetes. The latter three also guarantee a single activation per user, and
// discovery runs their servers.
type discovery struct {
	consul, etcd *agent // both nil for gossip
	kubernetes   *agent // if set, etcd is only its backend
	data         string // temporary directory for etcd and Kubernetes; may be ""
}

// start starts the servers that the provider needs. Call stop even if start fails.
func (m *discovery) start(ctx context.Context, provider, consulBin string, logf func(string, ...any)) error {
	switch provider {
	case "automanaged":
		return nil
	case "consul", "etcd", "kubernetes":
	default:
		return fmt.Errorf("demo: unknown -provider %q; use automanaged, consul, etcd or kubernetes", provider)
	}
	for _, variable := range os.Environ() { // drop settings meant for the user's own servers
		name, _, _ := strings.Cut(variable, "=")
		if strings.HasPrefix(name, "ETCDCTL_") || strings.HasPrefix(name, "CONSUL_") && name != "CONSUL_BIN" {
			_ = os.Unsetenv(name) // cannot fail for an existing variable
		}
	}
	switch provider {
	case "etcd":
		return m.startEtcd(ctx, logf)
	case "kubernetes":
		return m.startKubernetes(ctx, logf)
	}
	if consulBin == "" {
		var err error
		if consulBin, err = servers.Find("consul"); err != nil {
			return fmt.Errorf("demo: %w", err)
		}
	}
	agent, err := startConsul(ctx, consulBin)
	if err != nil {
		return err
	}
	m.consul = agent
	logf("Consul is up, process %d; its UI is at %s/ui/", agent.Pid(), agent.url)
	return nil
}

func (m *discovery) startEtcd(ctx context.Context, logf func(string, ...any)) error {
	program, err := servers.Find("etcd")
	if err != nil {
		return fmt.Errorf("demo: %w", err)
	}
	if m.data, err = os.MkdirTemp("", "demo-etcd-"); err != nil {
		return fmt.Errorf("demo: %w", err)
	}
	if m.etcd, err = startEtcd(ctx, program, m.data); err != nil {
		return err
	}
	logf("etcd is up, process %d", m.etcd.Pid())
	return nil
}

func (m *discovery) startKubernetes(ctx context.Context, logf func(string, ...any)) error {
	program, err := servers.Find("kube-apiserver")
	if err != nil {
		return fmt.Errorf("demo: %w", err)
	}
	if err := m.startEtcd(ctx, logf); err != nil {
		return err
	}
	m.kubernetes, err = startKubernetes(ctx, program, m.etcd, m.data)
	if err != nil {
		return err
	}
	logf("the Kubernetes API server is up, process %d", m.kubernetes.Pid())
	return nil
}

// stop stops the servers and removes their files.
func (m *discovery) stop() {
	for _, store := range []*agent{m.consul, m.kubernetes, m.etcd} {
		if store != nil {
			store.end()
		}
	}
	_ = os.RemoveAll(m.data) // does nothing for ""
}

// fenced reports whether the single-activation guarantee applies.
func (m *discovery) fenced() bool { return m.consul != nil || m.etcd != nil }

// flags returns the flags with which a new member finds the members in up.
func (m *discovery) flags(up []*member) []string {
	if m.consul != nil {
		return []string{"-provider", "consul", "-consul", m.consul.url, "-lookup", "partition"}
	}
	if m.kubernetes != nil {
		return []string{"-provider", "kubernetes", "-kubernetes", m.kubernetes.url, "-lookup", "partition"}
	}
	if m.etcd != nil {
		return []string{"-provider", "etcd", "-etcd", m.etcd.url, "-lookup", "partition"}
	}
	return []string{"-provider", "automanaged", "-bind", "127.0.0.1:0", "-seeds", strings.Join(endpoints(up), ",")}
}

// parts returns the provider and lookup for the demo's own node.
func (m *discovery) parts(up []*member) (cluster.Provider, cluster.IdentityLookup) {
	if m.consul != nil {
		return consul.New(consul.WithAddress(m.consul.url)), partition.New()
	}
	if m.kubernetes != nil {
		return kubernetes.New(kubernetes.WithConfig(kubernetes.Config{Server: m.kubernetes.url})), partition.New()
	}
	if m.etcd != nil {
		return etcd.New(etcd.WithEndpoints(m.etcd.url)), partition.New()
	}
	return automanaged.NewWith(automanaged.Config{Bind: "127.0.0.1:0", Seeds: endpoints(up)}), disthash.New()
}

func endpoints(members []*member) []string {
	var all []string
	for _, m := range members {
		all = append(all, m.endpoint)
	}
	return all
}
