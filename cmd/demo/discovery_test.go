package main

import (
	"strings"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
)

func TestDiscovery_ProviderAndLookup(t *testing.T) {
	up := []*member{{endpoint: "127.0.0.1:1"}, {endpoint: "127.0.0.1:2"}}
	rows := []struct {
		name      string
		discovery discovery
		flags     string
		fenced    bool
	}{
		{"gossip", discovery{}, "-provider automanaged -bind 127.0.0.1:0 -seeds 127.0.0.1:1,127.0.0.1:2", false},
		{"Consul", discovery{consul: &agent{url: "http://127.0.0.1:3"}}, "-provider consul -consul http://127.0.0.1:3 -lookup partition", true},
		{"etcd", discovery{etcd: &agent{url: "http://127.0.0.1:4"}}, "-provider etcd -etcd http://127.0.0.1:4 -lookup partition", true},
		{"Kubernetes", discovery{etcd: &agent{}, kubernetes: &agent{url: "http://127.0.0.1:5"}},
			"-provider kubernetes -kubernetes http://127.0.0.1:5 -lookup partition", true},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			if got := strings.Join(row.discovery.flags(up), " "); got != row.flags {
				t.Errorf("flags = %q, want %q", got, row.flags)
			}
			provider, lookup := row.discovery.parts(up)
			_, stores := provider.(cluster.ViewStore)
			_, seals := lookup.(*partition.Lookup)
			if fenced := row.discovery.fenced(); fenced != row.fenced || stores != row.fenced || seals != row.fenced {
				t.Errorf("fenced = %v, with a %T and a %T; want %v", fenced, provider, lookup, row.fenced)
			}
		})
	}
}
