// Package labconsul gives the judge of a lab a Consul server of its own.
package labconsul

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/internal/ports"
	"github.com/protocluster/workshop/internal/process"
	"github.com/protocluster/workshop/internal/servers"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
)

const (
	loopback       = "127.0.0.1"
	startTimeout   = time.Minute
	inspectTimeout = 10 * time.Second // Docker Desktop may not answer at all
)

// devMode makes an agent a single server that keeps its data in memory.
var devMode = []string{
	"-dev", "-node=wallet-lab", "-log-level=error", "-hcl=connect { enabled = false }", "-hcl=limits { http_max_conns_per_client = 0 }",
}

// clientSetting matches the environment variables that configure Consul's client for some other server.
var clientSetting = regexp.MustCompile(`^CONSUL_(HTTP_\w+|CACERT|CAPATH|CLIENT_\w+|NAMESPACE|PARTITION)\b`)

// agentBanner matches the settings that an agent prints before its log.
var agentBanner = regexp.MustCompile(`(?s)==> Starting Consul.*as it occurs:\s*`)

// A Consul is a running server.
type Consul struct {
	labproc.Server

	client *api.Client
	agent  *process.Process // nil for the fake
	stop   func()
}

// Serve is the outer part of a judge. It starts a server as [Start] does, reports it to output, and stops it when play returns.
// The context of play ends if the server exits.
func Serve(ctx context.Context, source labproc.Source, images []string, output *json.Encoder, play func(context.Context, *Consul) error,
) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	c, err := Start(ctx, source, images)
	if err != nil {
		return err
	}
	defer c.Stop()
	go func() { cancel(c.Watch(ctx)) }() // ends with the server

	if err := output.Encode(c.Server); err != nil {
		return err
	}
	return play(ctx, c)
}

// Start starts a server from the given source, or if that is "", from the best one that is available. The images are
// Consul's Docker images, in order of preference.
func Start(ctx context.Context, source labproc.Source, images []string) (*Consul, error) {
	for _, variable := range os.Environ() {
		if name := clientSetting.FindString(variable); name != "" {
			_ = os.Unsetenv(name) // the name is valid
		}
	}
	server, err := choose(ctx, source, images)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	c := &Consul{Server: server, stop: func() {}}
	switch c.Source {
	case labproc.Installed:
		err = c.startProgram(ctx)
	case labproc.Docker:
		err = c.startContainer(ctx)
	default:
		return c, c.startFake(ctx)
	}
	if err != nil {
		c.stop()
		return nil, fmt.Errorf("could not start %s; to run the lab without it, add -consul fake\n%w", c.Name, err)
	}
	return c, nil
}

func choose(ctx context.Context, source labproc.Source, images []string) (labproc.Server, error) {
	allows := func(s labproc.Source) bool { return source == "" || source == s }
	if program, err := servers.Find("consul"); err == nil && allows(labproc.Installed) {
		return labproc.Server{Source: labproc.Installed, Name: program}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()
	for _, image := range images {
		if allows(labproc.Docker) && exec.CommandContext(ctx, "docker", "image", "inspect", image).Run() == nil {
			return labproc.Server{Source: labproc.Docker, Name: image}, nil
		}
	}
	switch source {
	case labproc.Installed:
		return labproc.Server{}, fmt.Errorf(`consul was not found in PATH or .bin; run "make consul", install it from %s, or omit -consul`,
			labproc.InstallPage)
	case labproc.Docker:
		return labproc.Server{}, fmt.Errorf("found no Consul image; start Docker and run \"docker pull %s\", or omit -consul", images[0])
	}
	return labproc.Server{Source: labproc.Fake}, nil
}

func (c *Consul) startFake(ctx context.Context) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", loopback+":0")
	if err != nil {
		return err
	}
	server := &http.Server{Handler: consultest.NewServer()}
	go func() { _ = server.Serve(listener) }() // ends with stop
	c.stop = func() { _ = server.Close() }
	return c.connect(listener.Addr().String())
}

func (c *Consul) startProgram(ctx context.Context) error {
	free, err := ports.Free(ctx, 3)
	if err != nil {
		return err
	}
	args := append(servers.ConsulArgs(loopback, free[0], free[1], free[2]), devMode...)
	agent, err := process.StartTree(exec.CommandContext(context.WithoutCancel(ctx), c.Name, args...))
	if err != nil {
		return err
	}
	c.stop = agent.Kill
	return c.await(ctx, agent, free[0])
}

func (c *Consul) startContainer(ctx context.Context) error {
	free, err := ports.Free(ctx, 1)
	if err != nil {
		return err
	}
	// These commands must not be interrupted, or the container could appear after its removal.
	docker := func(args ...string) *exec.Cmd {
		return exec.CommandContext(context.WithoutCancel(ctx), "docker", args...)
	}
	name := fmt.Sprint("protocluster-wallet-lab-", free[0])
	create := []string{
		"create", "--name", name, "--publish", fmt.Sprint(loopback, ":", free[0], ":8500"), "--cap-drop=ALL", "--entrypoint=consul", c.Name,
		"agent", "-bind=" + loopback, "-client=0.0.0.0", "-dns-port=-1", "-grpc-port=-1", "-grpc-tls-port=-1",
		"-hcl=disable_update_check = true",
	}
	if output, err := docker(append(create, devMode...)...).CombinedOutput(); err != nil {
		return fmt.Errorf("docker create: %w: %s", err, strings.TrimSpace(string(output)))
	}
	attached, err := process.StartTree(docker("start", "--attach", name))
	c.stop = func() {
		_ = docker("rm", "--force", "--volumes", name).Run() // fails if Docker has stopped, along with the container
		if attached != nil {
			attached.Kill()
		}
	}
	if err != nil {
		return err
	}
	return c.await(ctx, attached, free[0])
}

func (c *Consul) connect(address string) (err error) {
	c.Address = address
	c.client, err = api.NewClient(&api.Config{Address: address, HttpClient: new(http.Client)})
	return err
}

// await waits until the agent can create sessions, which is shortly after it has elected itself and registered its health check.
func (c *Consul) await(ctx context.Context, agent *process.Process, port int) error {
	if err := c.connect(fmt.Sprint(loopback, ":", port)); err != nil {
		return err
	}
	c.agent = agent
	return agent.Await(ctx, func(ctx context.Context) bool {
		session, _, err := c.client.Session().Create(nil, new(api.WriteOptions).WithContext(ctx))
		return err == nil && c.EndSession(ctx, session) == nil
	})
}

// Stop stops the server, and waits until it is gone.
func (c *Consul) Stop() { c.stop() }

// Watch waits until the server exits or ctx is done, and returns the reason.
func (c *Consul) Watch(ctx context.Context) error {
	var exited <-chan struct{}
	if c.agent != nil {
		exited = c.agent.Done()
	}
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-exited:
		output := agentBanner.ReplaceAllString(c.agent.Output(), "")
		status := cmp.Or(c.agent.Wait(), errors.New("exit status 0"))
		return fmt.Errorf("nothing was judged, because Consul stopped (%w); run the lab again, or add -consul fake\n%s", status, output)
	}
}

// EndSession destroys a session, if it exists.
func (c *Consul) EndSession(ctx context.Context, session string) error {
	_, err := c.client.Session().Destroy(session, new(api.WriteOptions).WithContext(ctx))
	return err
}

// Has reports whether a key exists.
func (c *Consul) Has(ctx context.Context, key string) (bool, error) {
	pair, _, err := c.client.KV().Get(key, new(api.QueryOptions).WithContext(ctx))
	return pair != nil, err
}
