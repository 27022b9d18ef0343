//go:build integration

package integration_test

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd/etcdtest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/kubernetes"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/kubernetes/kubetest"
	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/faultnet"
)

// A store is the set of servers that hold the cluster's view.
type store interface {
	// place returns the store location for the node in slot.
	place(slot int) place
	Kill()
	// Restart restarts the killed servers and waits until all servers respond.
	Restart()
	// killLeader kills the current leader, or the only server if there is just one.
	killLeader(b *faultRound)
	// backup takes a backup and returns a function that restores it.
	backup(b *faultRound) (restore func())
}

// place tells a node how to reach the store.
type place struct {
	Store     string   // the type of store; "" means an eventual cluster
	Addresses []string // host:port, or the path of a Unix socket
	Account   string   // directory with the service account's credentials
	Database  string   // a PostgreSQL connection string or a SQLite file
}

// startStore starts the store named by the STORE environment variable (default Consul).
func (f *testCluster) startStore(servers int) store {
	f.Helper()
	var hosts []string
	for i := range servers {
		hosts = append(hosts, f.host(1+i))
	}
	switch name := cmp.Or(os.Getenv("STORE"), "consul"); name {
	case "consul":
		return &consulStore{consultest.StartServers(f, f.dir, hosts...)}
	case "etcd":
		return &etcdStore{etcdtest.Start(f, etcdtest.Config{Dir: f.dir, Hosts: hosts})}
	case "kubernetes":
		return startKubernetes(f, hosts[0])
	case "postgres", "pgbouncer":
		return startPostgres(f, name == "pgbouncer")
	case "sqlite":
		return &sqliteStore{sqliteDatabase: sqliteDatabase{f, filepath.Join(f.dir, "view.db")}}
	default:
		f.Fatalf("unknown STORE=%s; use consul, etcd, kubernetes, postgres, pgbouncer or sqlite", name)
		return nil
	}
}

// provider returns the cluster provider for the store, or nil for a database, which must be opened first.
func (p place) provider() cluster.Provider {
	switch p.Store {
	case "postgres", "sqlite":
		return nil
	case "etcd":
		return etcd.New(etcd.WithEndpoints(p.Addresses...))
	case "kubernetes":
		trust := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: x509.NewCertPool()}
		text, _ := os.ReadFile(filepath.Join(p.Account, "ca.crt")) // if this fails, so does every TLS handshake
		trust.RootCAs.AppendCertsFromPEM(text)
		return kubernetes.New(kubernetes.WithConfig(kubernetes.Config{
			Server: "https://" + p.Addresses[0], TokenFile: filepath.Join(p.Account, "token"), TLS: trust,
		}))
	}
	return consul.New(consul.WithAddress(p.Addresses[0]))
}

// fromStore returns the cuts that disconnect the node in slot from the store.
func (f *testCluster) fromStore(slot int) cuts {
	c := make(cuts)
	for _, address := range f.place(slot).Addresses {
		c[address] = faultnet.Both
	}
	return c
}

type consulStore struct{ *consultest.Servers }

func (s *consulStore) place(slot int) place {
	return place{Store: "consul", Addresses: []string{s.Agents[slot%len(s.Agents)].Address}}
}

func (s *consulStore) leader(b *faultRound) *consultest.Agent {
	b.Helper()
	leader := s.Leader(waitTimeout)
	if leader == nil {
		b.Fatal("Consul has no leader")
	}
	return leader
}

func (s *consulStore) killLeader(b *faultRound) {
	b.Helper()
	s.leader(b).Kill()
}

// backup takes a snapshot and restores it through the leader. A Consul server that
// restores a snapshot while another server is catching up can hang indefinitely. If that
// happens, the leader is killed, as an operator would do.
func (s *consulStore) backup(b *faultRound) (restore func()) {
	b.Helper()
	leader := s.leader(b)
	snapshot := leader.Get("snapshot")
	return func() {
		if !leader.TryPut("snapshot", snapshot, waitTimeout) {
			b.Log("Consul did not finish the restore; killing its leader")
			leader.Kill()
			s.Restart()
		}
	}
}

type etcdStore struct{ *etcdtest.Servers }

func (s *etcdStore) place(int) place { return place{Store: "etcd", Addresses: s.Endpoints} }

func (s *etcdStore) Kill() { s.Servers.Kill() }

func (s *etcdStore) killLeader(b *faultRound) {
	b.Helper()
	leader := s.Leader(waitTimeout)
	if leader < 0 {
		b.Fatal("etcd has no leader")
	}
	s.Servers.Kill(leader)
}

func (s *etcdStore) backup(*faultRound) (restore func()) { return s.Backup() }

// kubernetesStore is one API server backed by a single etcd server.
type kubernetesStore struct {
	*kubetest.Server

	address, account string
}

// startKubernetes starts an API server and grants the nodes only the permissions that a
// member needs.
func startKubernetes(f *testCluster, host string) *kubernetesStore {
	f.Helper()
	s := &kubernetesStore{Server: kubetest.Start(f, kubetest.Config{Dir: f.dir, Host: host}), address: host + ":6443"}
	s.Apply("default", fmt.Appendf(nil, `
apiVersion: v1
kind: ServiceAccount
metadata: {name: member}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: member}
rules: [{apiGroups: [""], resources: [configmaps], resourceNames: [protocluster-%[1]s-view, protocluster-%[1]s-join], verbs: [get, watch, create, patch]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: member}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: member}
subjects: [{kind: ServiceAccount, name: member, namespace: default}]
`, f.name))
	s.account = s.Account("default", "member")
	return s
}

func (s *kubernetesStore) place(int) place {
	return place{Store: "kubernetes", Addresses: []string{s.address}, Account: s.account}
}

func (s *kubernetesStore) killLeader(*faultRound) { s.Kill() }

func (s *kubernetesStore) backup(*faultRound) (restore func()) {
	s.Kill()
	back := s.Etcd.Backup()
	s.Restart()
	return func() {
		s.Kill()
		back()
		s.Restart()
	}
}
