package main

import (
	"crypto/tls"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/monitor"
)

// Alert rules and Grafana panels must refer only to metrics that a member exports. A
// misspelled name would fail silently.
func TestDeploy_MetricNamesExist(t *testing.T) {
	node := cluster.New(actor.NewSystem(), nil)
	defer node.Close()
	exported := make(map[string]bool)
	for _, name := range monitorNames(node) {
		exported[name] = true
	}
	answer := httptest.NewRecorder()
	monitor.Handler(node, monitor.Config{TLS: &tls.Config{}}).
		ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil))
	for _, family := range regexp.MustCompile(`(?m)^# TYPE (\S+)`).FindAllStringSubmatch(answer.Body.String(), -1) {
		exported[family[1]] = true
	}
	const dir = "../../deploy/"
	for _, file := range []string{"prometheus/alerts.yml", "prometheus/alerts_test.yml", "grafana/protocluster.json"} {
		text, err := os.ReadFile(dir + file)
		require.NoError(t, err)
		names := regexp.MustCompile(`\b(protocluster|member|process|go)_[a-z_]+`).FindAllString(string(text), -1)
		require.Greater(t, len(names), 10, file)
		for _, name := range names {
			assert.True(t, exported[regexp.MustCompile(`_(bucket|count|sum)$`).ReplaceAllString(name, "")], "unknown metric %s in %s", name, file)
		}
	}
	text, err := os.ReadFile(dir + "grafana/protocluster.json")
	require.NoError(t, err)
	require.True(t, json.Valid(text))
}

// At shutdown, systemd stops units in reverse order. The member must stop first, because
// it needs its store to leave.
func TestDeploy_MemberStopsBeforeItsStore(t *testing.T) {
	text, err := os.ReadFile("../../deploy/systemd/member.service")
	require.NoError(t, err)
	for _, store := range []string{"consul", "etcd", "postgresql"} {
		assert.Regexp(t, `(?m)^After=.*\b`+store+`\.service\b`, string(text))
	}
}

// The image is in no registry. It is built locally and loaded onto the cluster's nodes.
func TestDeploy_LoadedImageIsUsed(t *testing.T) {
	text, err := os.ReadFile("../../deploy/kubernetes/base/members.yaml")
	require.NoError(t, err)
	assert.Regexp(t, `(?m)^ +imagePullPolicy: IfNotPresent$`, string(text))
}

var describes = regexp.MustCompile(`fqName: "([^"]+)"`)

// monitorNames returns the names of a node's metrics, including those that have no
// samples yet.
func monitorNames(node *cluster.Cluster) []string {
	descs := make(chan *prometheus.Desc, 100)
	monitor.NewCollector(node).Describe(descs)
	close(descs)
	var names []string
	for desc := range descs {
		names = append(names, describes.FindStringSubmatch(desc.String())[1])
	}
	return names
}

// The flags for limits would replace those of every kind, so the files for production leave them to the kinds. They also use TLS.
func TestDeploy_OverridesNoSafeDefault(t *testing.T) {
	for _, file := range []string{"kubernetes/base/members.yaml", "kubernetes/shop/kustomization.yaml", "systemd/member.service"} {
		text, err := os.ReadFile("../../deploy/" + file)
		require.NoError(t, err)
		assert.NotRegexp(t, "MEMBER_(IDLE_TIMEOUT|MAX_ACTIVE|INSECURE)", string(text), file)
	}

	user := knownKinds("", nil, nil)["user"]
	assert.Equal(t, []any{10 * time.Minute, 10_000}, []any{user.IdleTimeout, user.MaxActive})
}

// A credential is a copy, so the member would never see a renewed certificate.
func TestDeploy_UnitReadsItsCertificateInPlace(t *testing.T) {
	text, err := os.ReadFile("../../deploy/systemd/member.service")
	require.NoError(t, err)
	for variable, file := range map[string]string{"CERT": "cert.pem", "KEY": "key.pem", "CA": "ca.pem"} {
		assert.Contains(t, string(text), "\nEnvironment=MEMBER_TLS_"+variable+"=/etc/member/"+file)
	}
	assert.NotContains(t, string(text), "\nLoadCredential")
	assert.Contains(t, string(text), "\nSupplementaryGroups=member-secrets\n")
	assert.Regexp(t, `install -m 640 -g member-secrets \S+ /etc/member/key.pem`, string(text))
}

func TestDeploy_LabLimitsActivations(t *testing.T) {
	text, err := os.ReadFile("../../docker-compose.yml")
	require.NoError(t, err)
	assert.Contains(t, string(text), "MEMBER_IDLE_TIMEOUT")
	assert.Contains(t, string(text), "MEMBER_MAX_ACTIVE")
}
