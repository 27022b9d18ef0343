package main

import (
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/automanaged"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/kubernetes"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
)

// discovery describes how the nodes find each other: by gossip, or through Consul, etcd
// or Kubernetes. The latter three also guarantee a single activation per user.
type discovery struct {
	consul, etcd *agent // both nil for gossip
	kubernetes   *agent // if set, etcd is only its backend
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
	return []string{"-bind", "127.0.0.1:0", "-seeds", strings.Join(endpoints(up), ",")}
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
