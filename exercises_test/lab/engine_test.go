//go:build integration

package lab_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/ory/dockertest/v3"
	"github.com/ory/dockertest/v3/docker"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Compose sets these labels on the containers it creates.
const (
	projectLabel = "com.docker.compose.project"
	serviceLabel = "com.docker.compose.service"
)

// engine is a client for the local Docker daemon.
type engine struct{ *dockertest.Pool }

// engineOf connects to Docker. If Docker isn't running, it skips the test, or fails it if
// $CI is "true".
func engineOf(t *testing.T) engine {
	t.Helper()
	pool, err := dockertest.NewPool("")
	if err == nil {
		err = pool.Client.PingWithContext(t.Context())
	}
	if err != nil {
		skip := t.Skipf
		if os.Getenv("CI") == "true" {
			skip = t.Fatalf
		}
		skip("Docker is not running: %v", err)
	}
	return engine{pool}
}

// left lists the lab's remaining containers, networks and volumes.
func (e engine) left(t *testing.T) []string {
	t.Helper()
	label := projectLabel + "=" + project
	var names []string
	containers, err := e.Client.ListContainers(docker.ListContainersOptions{All: true, Filters: map[string][]string{"label": {label}}})
	require.NoError(t, err)
	for _, c := range containers {
		names = append(names, "container "+strings.Join(c.Names, " "))
	}
	networks, err := e.Client.FilteredListNetworks(docker.NetworkFilterOpts{"label": {label: true}})
	require.NoError(t, err)
	for _, n := range networks {
		names = append(names, "network "+n.Name)
	}
	volumes, err := e.Client.ListVolumes(docker.ListVolumesOptions{Filters: map[string][]string{"label": {label}}})
	require.NoError(t, err)
	for _, v := range volumes {
		names = append(names, "volume "+v.Name)
	}
	return names
}

// container returns the ID of the container for service, whether or not it is running.
func (e engine) container(t *testing.T, service string) string {
	t.Helper()
	labels := []string{projectLabel + "=" + project, serviceLabel + "=" + service}
	all, err := e.Client.ListContainers(docker.ListContainersOptions{All: true, Filters: map[string][]string{"label": labels}})
	require.NoError(t, err)
	require.Len(t, all, 1, "containers for %s", service)
	return all[0].ID
}

// network returns the lab's network with the given name.
func (e engine) network(t *testing.T, name string) *dockertest.Network {
	t.Helper()
	all, err := e.NetworksByName(project + "_" + name)
	require.NoError(t, err)
	require.Len(t, all, 1, "networks named %s", name)
	return &all[0]
}

// confined applies the same restrictions to a container as the Compose file does.
func confined(c *docker.HostConfig) {
	c.ReadonlyRootfs, c.CapDrop, c.Memory, c.PublishAllPorts = true, []string{"ALL"}, 256<<20, false
}

// isConfined checks that a container has a non-root user, a read-only file system, no
// capabilities and resource limits, and that it publishes only the dashboard's port, on
// loopback.
func (e engine) isConfined(t *testing.T, id string) {
	t.Helper()
	c, err := e.Client.InspectContainerWithContext(id, t.Context())
	require.NoError(t, err)
	user, _, _ := strings.Cut(c.Config.User, ":")
	assert.NotContains(t, []string{"", "0", "root"}, user, c.Name)
	assert.True(t, c.HostConfig.ReadonlyRootfs, c.Name)
	assert.Equal(t, []string{"ALL"}, c.HostConfig.CapDrop, c.Name)
	assert.Positive(t, c.HostConfig.Memory, c.Name)
	for port, bindings := range c.HostConfig.PortBindings {
		assert.Equal(t, "8080/tcp", string(port), c.Name)
		for _, b := range bindings {
			assert.Equal(t, "127.0.0.1", b.HostIP, c.Name)
		}
	}
	// dockertest doesn't expose this field
	cpus, err := exec.CommandContext(t.Context(), "docker", "inspect", "--format", "{{.HostConfig.NanoCpus}}", id).Output()
	require.NoError(t, err)
	assert.NotEqual(t, "0", strings.TrimSpace(string(cpus)), "%s has no CPU limit", c.Name)
}

// image returns the image named by the environment variable setting, or else the first
// default image that exists locally.
func (e engine) image(t *testing.T, setting string) string {
	t.Helper()
	if asked := os.Getenv(setting); asked != "" {
		return asked
	}
	names := map[string][]string{
		"CONSUL_IMAGE":   {"hashicorp/consul:1.19.2", "protocluster-lab/consul:1.19.2"},
		"POSTGRES_IMAGE": {"postgres:17.12", "protocluster-lab/postgres:latest"},
	}[setting]
	for _, name := range names {
		if _, err := e.Client.InspectImage(name); err == nil {
			return name
		}
	}
	require.FailNow(t, "run \"make images\"; none of these images exists: "+strings.Join(names, ", "))
	return ""
}
