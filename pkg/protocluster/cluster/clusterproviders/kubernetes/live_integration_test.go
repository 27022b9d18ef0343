//go:build integration

package kubernetes_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/viewstore"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/kubernetes"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/kubernetes/kubetest"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// eventTimeout is the timeout for an expected event.
const eventTimeout = 20 * time.Second

// account creates a service account and returns a configuration that uses it. If rule is
// not empty, the account gets a role with that rule.
func account(t testing.TB, server *kubetest.Server, name, rule string) kubernetes.Config {
	t.Helper()
	apply := func(path, text string) {
		server.Do(http.MethodPatch, path+"/"+name+"?fieldManager=test", "application/apply-patch+yaml", []byte(text))
	}
	const roles = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/"
	apply("/api/v1/namespaces/default/serviceaccounts", "{apiVersion: v1, kind: ServiceAccount, metadata: {name: "+name+"}}")
	if rule != "" {
		apply(roles+"roles", "{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: "+name+"}, rules: ["+rule+"]}")
		apply(roles+"rolebindings", "{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: "+name+"},"+
			" roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: "+name+"},"+
			" subjects: [{kind: ServiceAccount, name: "+name+", namespace: default}]}")
	}
	dir := server.Account("default", name)
	authority, err := os.ReadFile(dir + "/ca.crt")
	require.NoError(t, err)
	config := kubernetes.Config{Server: server.URL, TokenFile: dir + "/token", TLS: &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: x509.NewCertPool()}}
	require.True(t, config.TLS.RootCAs.AppendCertsFromPEM(authority))
	return config
}

// lossy is a proxy for the API server that can lose the response to the next write of
// the view.
type lossy struct {
	proxy  *httputil.ReverseProxy
	losing atomic.Bool
}

func (f *lossy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodPatch && strings.HasSuffix(r.URL.Path, "-view") && f.losing.CompareAndSwap(true, false) {
		f.proxy.ServeHTTP(httptest.NewRecorder(), r)
		panic(http.ErrAbortHandler) // makes net/http drop the connection
	}
	f.proxy.ServeHTTP(w, r)
}

func TestLive_ViewStore(t *testing.T) {
	server := kubetest.Start(t, kubetest.Config{})
	config := account(t, server, "any", `{apiGroups: [""], resources: [configmaps], verbs: [get, watch, create, patch]}`)
	target, err := url.Parse(server.URL)
	require.NoError(t, err)
	way := httputil.NewSingleHostReverseProxy(target)
	way.Transport = &http.Transport{TLSClientConfig: config.TLS, MaxIdleConnsPerHost: 100}
	way.FlushInterval = -1
	testkit.TestLiveViewStore(t, func(t testing.TB) testkit.ViewStoreSetup {
		t.Helper()
		_, name, _ := strings.Cut(strings.ToLower(strings.ReplaceAll(t.Name(), "_", "-")), "/")
		name = strings.Trim(name, "-,")
		name = strings.ReplaceAll(name, ",", "")
		ways := map[int]*lossy{}
		links := storetest.Links(func(int) remote.Network { return remote.TCP{} })
		return testkit.ViewStoreSetup{
			Store: func(node int) cluster.ViewStore {
				if ways[node] == nil {
					ways[node] = &lossy{proxy: way}
				}
				plain := httptest.NewServer(ways[node])
				t.Cleanup(plain.Close)
				return kubernetes.New(kubernetes.WithConfig(kubernetes.Config{Server: plain.URL, TokenFile: config.TokenFile}))
			},
			Network: func(node int) remote.Network { return links(node) },
			Name:    name,
			Overwrite: func(data []byte) {
				const maps = "/api/v1/namespaces/default/configmaps/protocluster-"
				if data == nil {
					server.Do(http.MethodDelete, maps+name+"-view", "", nil)
					return
				}
				text, err := json.Marshal(string(data))
				require.NoError(t, err)
				server.Do(http.MethodPatch, maps+name+"-view?fieldManager=hand&force=true", "application/apply-patch+yaml",
					[]byte(`{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "protocluster-`+name+`-view"}, "data": {"view": `+string(text)+`}}`))
			},
			Cut:        func(node int) { links(node).Cut() },
			Heal:       func(node int) { links(node).Heal() },
			LoseAnswer: func(node int) { ways[node].losing.Store(true) },
			Settle:     2 * time.Second,
			Linger:     15 * time.Second,
			Expiry:     25 * time.Second,
		}
	})
}

// live is a store connected to a real API server.
type live struct {
	testing.TB

	store cluster.Store
}

func goLive(t testing.TB, config kubernetes.Config) *live {
	t.Helper()
	l := &live{TB: t, store: open(t, storetest.Node{Name: "shop", Over: remote.TCP{}, Log: new(storetest.Journal)}, kubernetes.WithConfig(config))}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), time.Second)
		defer cancel()
		_ = l.store.Close(ctx) // the API server may have been killed
	})
	return l
}

func (l *live) within(d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(l.Context(), d)
	l.Cleanup(cancel)
	return ctx
}

func (l *live) calls() map[string]func() error {
	return map[string]func() error{
		"Read":     func() error { _, err := l.store.Read(l.within(eventTimeout)); return err },
		"Write":    func() error { _, err := l.store.Write(l.within(eventTimeout), []byte("x"), 0); return err },
		"Wait":     func() error { return l.store.Wait(l.within(eventTimeout), cluster.Record{}) },
		"Announce": func() error { return l.store.Announce(l.within(eventTimeout), "a", nil) },
	}
}

// The rule that the errors suggest is sufficient, and grants no access to other clusters.
func TestLive_Permissions(t *testing.T) {
	server := kubetest.Start(t, kubetest.Config{})
	config := account(t, server, "member", "")
	l, rule := goLive(t, config), ""
	for name, call := range l.calls() {
		denied, ok := errors.AsType[*kubernetes.PermissionError](call())
		require.True(t, ok, name)
		rule = denied.Rule
	}
	account(t, server, "member", rule)
	require.Eventually(t, func() bool { return l.calls()["Read"]() == nil }, eventTimeout, 50*time.Millisecond, "the rule should take effect")
	for _, name := range []string{"Write", "Wait", "Announce", "Read"} {
		require.NoError(t, l.calls()[name](), name)
	}
	require.NoError(t, l.store.Withdraw(l.within(eventTimeout)))
	stranger := open(t, storetest.Node{Name: "stock", Over: remote.TCP{}, Log: new(storetest.Journal)}, kubernetes.WithConfig(config))
	_, err := stranger.Write(l.within(eventTimeout), []byte("x"), 0)
	require.ErrorIs(t, err, cluster.ErrDenied)

	config.TokenFile = t.TempDir() + "/token"
	require.NoError(t, os.WriteFile(config.TokenFile, []byte("nonsense"), 0o600))
	_, err = goLive(t, config).store.Read(l.within(eventTimeout))
	require.ErrorIs(t, err, cluster.ErrDenied)
	assert.ErrorContains(t, err, "could not authenticate the node; set TokenFile")
	assert.NotContains(t, err.Error(), "nonsense")
}

// The API server is killed and restarted twice: first with its data, then without.
func TestLive_Outage(t *testing.T) {
	server := kubetest.Start(t, kubetest.Config{})
	l := goLive(t, account(t, server, "member", `{apiGroups: [""], resources: [configmaps], verbs: ["*"]}`))
	version, err := l.store.Write(l.within(eventTimeout), []byte("one"), 0)
	require.NoError(t, err)
	before, err := l.store.Read(l.within(eventTimeout))
	require.NoError(t, err)
	waited := make(chan error, 1)
	go func() { waited <- l.store.Wait(l.within(time.Minute), before) }()
	<-time.After(100 * time.Millisecond) // let the watch start
	server.Kill()
	require.ErrorContains(t, <-waited, server.URL)
	_, err = l.store.Read(l.within(time.Second))
	require.ErrorContains(t, err, "connection refused")
	server.Restart()
	r, err := l.store.Read(l.within(eventTimeout))
	require.NoError(t, err)
	assert.Equal(t, before, r, "the record should survive a restart")

	server.Kill()
	server.Etcd.Wipe()
	server.Restart()
	l = goLive(t, account(t, server, "member", `{apiGroups: [""], resources: [configmaps], verbs: ["*"]}`))
	require.Eventually(t, func() bool { return l.calls()["Read"]() == nil }, eventTimeout, 50*time.Millisecond)
	require.NoError(t, l.store.Wait(l.within(eventTimeout), before), "Wait should notice the loss of data")
	_, err = l.store.Write(l.within(eventTimeout), []byte("two"), version)
	require.ErrorIs(t, err, cluster.ErrConflict)
}

func TestLive_TooLarge(t *testing.T) {
	server := kubetest.Start(t, kubetest.Config{})
	l := goLive(t, account(t, server, "member", `{apiGroups: [""], resources: [configmaps], verbs: ["*"]}`))
	require.Eventually(t, func() bool { return l.calls()["Read"]() == nil }, eventTimeout, 50*time.Millisecond)
	version, err := l.store.Write(l.within(eventTimeout), []byte(strings.Repeat("x", 1<<20)), 0)
	require.NoError(t, err)
	_, err = l.store.Write(l.within(eventTimeout), []byte(strings.Repeat("x", 1<<20+1)), version)
	require.ErrorIs(t, err, viewstore.ErrTooLarge)
}
