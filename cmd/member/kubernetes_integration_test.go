//go:build integration

package main

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/internal/gen/userpb"
	"github.com/protocluster/workshop/internal/process/processtest"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/kubernetes"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/kubernetes/kubetest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/remote/certificates"
)

const (
	manifests = "../../deploy/kubernetes"
	kustomize = "sigs.k8s.io/kustomize/kustomize/v5@v5.8.3"
)

// build returns the manifest that "kubectl apply -k" would send.
func build(t *testing.T, dir string) []byte {
	t.Helper()
	manifest, err := exec.CommandContext(t.Context(), "go", "run", kustomize, "build", dir).Output()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		t.Fatalf("kustomize build %s: %s", dir, failed.Stderr)
	}
	require.NoError(t, err)
	return manifest
}

// podSpec is the part of a pod specification that the test simulates.
type podSpec struct {
	TerminationGracePeriodSeconds int64 `json:"terminationGracePeriodSeconds"`
	Volumes                       []struct {
		Name   string `json:"name"`
		Secret struct {
			SecretName string `json:"secretName"`
		} `json:"secret"`
	} `json:"volumes"`
	Containers []struct {
		VolumeMounts []struct {
			Name      string `json:"name"`
			MountPath string `json:"mountPath"`
		} `json:"volumeMounts"`
		Env []struct {
			Name, Value string
			ValueFrom   struct {
				FieldRef struct {
					FieldPath string `json:"fieldPath"`
				} `json:"fieldRef"`
			} `json:"valueFrom"`
		} `json:"env"`
		Ports []struct {
			Name          string `json:"name"`
			ContainerPort int    `json:"containerPort"`
		} `json:"ports"`
		ReadinessProbe struct {
			HTTPGet struct {
				Path string `json:"path"`
				Port any    `json:"port"`
			} `json:"httpGet"`
		} `json:"readinessProbe"`
	} `json:"containers"`
}

// kubelet simulates pods with local processes, each on its own loopback address.
type kubelet struct {
	testing.TB

	program, account, server string
	spec                     podSpec
	mounts                   map[string]string // the directory that stands in for each mount path
}

// mount writes the Secrets that the pods mount to temporary directories.
func (k *kubelet) mount(server *kubetest.Server) {
	k.Helper()
	dirs := map[string]string{} // by volume
	for _, volume := range k.spec.Volumes {
		var secret struct {
			Data map[string][]byte `json:"data"`
		}
		require.NoError(k, json.Unmarshal(server.Do(http.MethodGet, "/api/v1/namespaces/default/secrets/"+volume.Secret.SecretName, "", nil), &secret))
		dirs[volume.Name] = k.TempDir()
		for name, data := range secret.Data {
			require.NoError(k, os.WriteFile(filepath.Join(dirs[volume.Name], name), data, 0o600))
		}
	}

	k.mounts = map[string]string{}
	for _, mount := range k.spec.Containers[0].VolumeMounts {
		k.mounts[mount.MountPath] = dirs[mount.Name]
	}
}

// createSecret creates the Secret that docs/kubernetes.md describes, and returns the TLS configuration of a client.
func createSecret(t *testing.T, server *kubetest.Server) *tls.Config {
	t.Helper()
	ca := newAuthority(t)
	ca.issue("member", time.Hour)
	data := map[string][]byte{}
	for key, file := range map[string]string{"tls.crt": "cert.pem", "tls.key": "key.pem", "ca.crt": "ca.pem"} {
		var err error
		data[key], err = os.ReadFile(ca.file(file))
		require.NoError(t, err)
	}
	secret, err := json.Marshal(map[string]any{"apiVersion": "v1", "kind": "Secret", "metadata": map[string]any{"name": "member-tls"}, "data": data})
	require.NoError(t, err)
	server.Apply("default", secret)

	ca.issue("client", time.Hour)
	config, err := certificates.Files{
		Certificate: ca.file("cert.pem"), Key: ca.file("key.pem"), Authorities: ca.file("ca.pem"), ServerName: "member",
	}.Load()
	require.NoError(t, err)
	return config
}

type pod struct {
	*processtest.Process

	name, ip string
	env      []string
}

// start starts a pod and waits until it is ready.
func (k *kubelet) start(name, ip string) *pod {
	k.Helper()
	container := k.spec.Containers[0]
	known := map[string]string{}
	env := []string{ // replaces the pod's service account files
		"MEMBER_KUBERNETES=" + k.server, "MEMBER_KUBERNETES_TOKEN_FILE=" + k.account + "/token",
		"MEMBER_KUBERNETES_NAMESPACE=default", "SSL_CERT_FILE=" + k.account + "/ca.crt",
	}
	for _, e := range container.Env {
		value := map[string]string{"": e.Value, "metadata.name": name, "status.podIP": ip}[e.ValueFrom.FieldRef.FieldPath]
		for before, now := range known {
			value = strings.ReplaceAll(value, "$("+before+")", now)
		}
		if strings.HasPrefix(value, ":") {
			value = ip + value // each pod has its own port space
		}
		if dir, ok := k.mounts[path.Dir(value)]; ok {
			value = filepath.Join(dir, path.Base(value))
		}
		known[e.Name] = value
		env = append(env, e.Name+"="+value)
	}
	cmd := exec.Command(k.program)
	cmd.Env = env
	p := &pod{processtest.Start(k, cmd), name, ip, env}
	port := 0
	for _, named := range container.Ports {
		if named.Name == container.ReadinessProbe.HTTPGet.Port {
			port = named.ContainerPort
		}
	}
	ready := fmt.Sprintf("http://%s:%d%s", ip, port, container.ReadinessProbe.HTTPGet.Path)
	require.Eventually(k, func() bool { return probe(k.Context(), ready, io.Discard) == nil }, time.Minute, 50*time.Millisecond, "%s did not become ready", name)
	return p
}

// end terminates a pod as Kubernetes would, and fails the test if the pod has to be
// killed.
func (k *kubelet) end(p *pod) {
	k.Helper()
	ctx, cancel := context.WithTimeout(k.Context(), time.Duration(k.spec.TerminationGracePeriodSeconds)*time.Second)
	defer cancel()
	p.Stop(ctx)
	assert.NoError(k, p.Wait(), "%s did not exit cleanly", p.name)
}

// startLoad sends requests to users until stop is called. The stop function returns the
// number of replies.
func startLoad(t *testing.T, node *cluster.Cluster, users int) (stop func() int64) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	var answers atomic.Int64
	for i := range users {
		wg.Go(func() {
			for ctx.Err() == nil {
				callCtx, cancel := context.WithTimeout(t.Context(), time.Minute)
				_, err := cluster.Request[*userpb.Visited](callCtx, node, cluster.Identity{Kind: "user", Identity: fmt.Sprint(i)}, &userpb.Visit{})
				cancel()
				if assert.NoError(t, err) {
					answers.Add(1)
				}
				select {
				case <-time.After(50 * time.Millisecond):
				case <-ctx.Done():
				}
			}
		})
	}
	return func() int64 {
		cancel()
		wg.Wait()
		return answers.Load()
	}
}

// This test applies the manifests to a real API server and runs the members with only the
// permissions and the certificate that the manifests grant. A rolling update must lose no requests. A pod
// that reuses the name and address of a killed pod must join as a new member.
func TestDeploy_Kubernetes(t *testing.T) {
	server := kubetest.Start(t, kubetest.Config{})
	server.Apply("default", []byte("{apiVersion: v1, kind: Namespace, metadata: {name: shop}}"))
	server.Apply("default", build(t, manifests+"/shop"))
	server.Apply("default", build(t, manifests+"/base"))
	var deployment struct {
		Spec struct {
			Replicas int `json:"replicas"`
			Template struct {
				Spec podSpec `json:"spec"`
			} `json:"template"`
		} `json:"spec"`
	}
	require.NoError(t, json.Unmarshal(server.Do(http.MethodGet, "/apis/apps/v1/namespaces/default/deployments/member", "", nil), &deployment))
	k := &kubelet{
		TB: t, program: processtest.Build(t, checkout, "./cmd/member"), account: server.Account("default", "member"), server: server.URL,
		spec: deployment.Spec.Template.Spec,
	}
	clientTLS := createSecret(t, server)
	k.mount(server)
	var pods []*pod
	for i := range deployment.Spec.Replicas {
		pods = append(pods, k.start(fmt.Sprint("member-", i), fmt.Sprint("127.44.0.", 1+i)))
	}

	t.Setenv("SSL_CERT_FILE", k.account+"/ca.crt")
	provider := kubernetes.New(kubernetes.WithConfig(kubernetes.Config{Server: server.URL, TokenFile: k.account + "/token", Namespace: "default"}))
	client := cluster.New(actor.NewSystem(actor.WithLogger(slog.New(slog.DiscardHandler))),
		cluster.Configure("workshop", provider, partition.New(), remote.Configure("127.0.0.1", 0, remote.WithTLS(clientTLS))))
	require.NoError(t, client.Connect(t.Context()))
	defer client.Close()

	stop := startLoad(t, client, 50)
	begin := time.Now()
	for i, old := range pods {
		pods[i] = k.start(fmt.Sprint("member-", i, "-new"), fmt.Sprint("127.44.0.", 101+i))
		k.end(old)
	}
	answers := stop()
	assert.Greater(t, answers, int64(50))
	t.Logf("replaced %d members in %v while serving %d requests", len(pods), time.Since(begin).Round(time.Millisecond), answers)

	admin := exec.CommandContext(t.Context(), k.program, "admin", "members") // like kubectl exec
	admin.Env = pods[0].env
	answer, err := admin.Output()
	require.NoError(t, err, string(answer))
	for _, p := range pods {
		assert.Contains(t, string(answer), p.ip)
	}

	require.Error(t, probeMember(t.Context(), t, pods[0].ip+":7000"), "the member port must require a certificate")

	written := configMaps(t, server)
	<-time.After(6 * time.Second) // longer than the renewal interval of a join request
	assert.Equal(t, written, configMaps(t, server), "a ConfigMap was written although the membership did not change")

	before := memberAt(client, pods[0].ip)
	pods[0].Kill()
	pods[0] = k.start(pods[0].name, pods[0].ip)
	require.Eventually(t, func() bool { now := memberAt(client, pods[0].ip); return now != "" && now != before }, time.Minute, 50*time.Millisecond)
	for _, p := range pods {
		k.end(p)
	}
}

// configMaps returns the resource versions of the cluster's ConfigMaps, by name.
func configMaps(t *testing.T, server *kubetest.Server) map[string]string {
	t.Helper()
	var list struct {
		Items []struct {
			Metadata struct{ Name, ResourceVersion string } `json:"metadata"`
		} `json:"items"`
	}
	require.NoError(t, json.Unmarshal(server.Do(http.MethodGet, "/api/v1/namespaces/default/configmaps", "", nil), &list))
	versions := make(map[string]string)
	for _, m := range list.Items {
		versions[m.Metadata.Name] = m.Metadata.ResourceVersion
	}
	require.Len(t, versions, 2)
	return versions
}

// memberAt returns the ID of the member at ip, or "" if there is none.
func memberAt(node *cluster.Cluster, ip string) string {
	for _, m := range node.View().Members {
		if strings.HasPrefix(m.Address, ip+":") {
			return m.ID
		}
	}
	return ""
}
