//go:build integration && unix

package main

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A new project's Compose stack shares a cart among its members, and keeps the cart when a member
// is killed and when the stack is recreated. Run this test with make test-docker.
func TestCompose(t *testing.T) {
	tutorial, err := os.ReadFile("../../docs/tutorial.md")
	require.NoError(t, err)
	dir := t.TempDir()
	require.NoError(t, run(t.Context(), "example.com/shop", dir, t.Output()))
	t.Chdir(dir)
	t.Setenv("COMPOSE_PROJECT_NAME", "newservice-test-"+strings.ToLower(rand.Text()[:8]))
	buildOnHost(t)
	members := override(t)
	require.Len(t, members, 3)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(sh(t, "docker compose ps --all && docker compose logs --tail=40"))
		}
		sh(t, "docker compose down --volumes --rmi=local --timeout=0")
	})
	call := func(member, method, flags string) string {
		t.Helper()
		command := regexp.MustCompile(`(?m)^\$ (curl localhost:8080/shop.Cart/` + method + `(?:.*\\\n)*.*)`).FindSubmatch(tutorial)[1]
		address := strings.TrimSpace(sh(t, "docker compose port "+member+" 8080"))
		out := sh(t, strings.Replace(string(command), "localhost:8080", "--noproxy '*' -fsS "+flags+" "+address, 1))
		return strings.Join(strings.Fields(out), "")
	}
	const up, retry = "docker compose up --wait --wait-timeout=180", "--retry 30 --retry-delay 1 --retry-all-errors"

	sh(t, up+" --build")
	for i, member := range members {
		assert.Equal(t, fmt.Sprintf(`{"count":"%d"}`, 2*(i+1)), call(member, "Add", ""))
	}

	sh(t, "docker compose kill "+members[0])
	assert.JSONEq(t, `{"items":{"tea":"6"}}`, call(members[1], "Items", retry))
	sh(t, up)
	assert.JSONEq(t, `{"items":{"tea":"6"}}`, call(members[0], "Items", retry))

	sh(t, "docker compose down")
	sh(t, up)
	assert.Equal(t, `{"count":"8"}`, call(members[2], "Add", ""))
}

// buildOnHost replaces the Dockerfile's first stage, which needs a registry, with a stage that
// holds the same files.
func buildOnHost(t *testing.T) {
	t.Helper()
	sh(t, `CGO_ENABLED=0 GOOS=linux GOARCH=$(docker version --format '{{.Server.Arch}}') go build -trimpath -o service . && touch empty`)
	dockerfile := sh(t, "cat Dockerfile")
	_, last, ok := strings.Cut(dockerfile, "\nFROM ")
	require.True(t, ok, "the Dockerfile has one stage:\n%s", dockerfile)
	const first = "FROM scratch AS build\nCOPY service /service\nCOPY empty /etc/ssl/certs/ca-certificates.crt\n"
	require.NoError(t, os.WriteFile("Dockerfile", []byte(first+"FROM "+last), 0o600))
}

// override writes a file that Compose merges into compose.yaml. It selects free ports, and replaces
// the images that have not been pulled with those from make images. It returns the services that
// Compose builds.
func override(t *testing.T) (members []string) {
	t.Helper()
	var config struct {
		Services map[string]struct {
			Image string
			Build any
			Ports []struct {
				HostIP string `json:"host_ip"`
				Target int
			}
		}
	}
	require.NoError(t, json.Unmarshal([]byte(sh(t, "docker compose config --format=json")), &config))
	substitutes := map[string]string{
		"postgres":         "image: protocluster-lab/postgres:latest",
		"hashicorp/consul": "image: protocluster-lab/consul:1.19.2, entrypoint: []",
	}
	text := "services:\n"
	for _, name := range slices.Sorted(maps.Keys(config.Services)) {
		service := config.Services[name]
		var ports []string
		for _, port := range service.Ports {
			assert.Equal(t, "127.0.0.1", port.HostIP, "address that %s publishes", name)
			ports = append(ports, fmt.Sprintf(`"127.0.0.1::%d"`, port.Target))
		}
		settings := "ports: !override [" + strings.Join(ports, ", ") + "]"
		if service.Build != nil {
			members = append(members, name)
		} else if exec.CommandContext(t.Context(), "docker", "image", "inspect", service.Image).Run() != nil {
			repository, _, _ := strings.Cut(service.Image, ":")
			require.Contains(t, substitutes, repository, "make images builds no substitute for %s", service.Image)
			settings += ", pull_policy: never, " + substitutes[repository]
		}
		text += fmt.Sprintf("  %s: {%s}\n", name, settings)
	}
	require.NoError(t, os.WriteFile("compose.override.yaml", []byte(text), 0o600))
	return members
}
