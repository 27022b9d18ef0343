package dockerlab

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// project is the Docker Compose project that holds the lab's containers, networks and volumes.
type project struct {
	name   string // labels all of the project's resources
	docker docker
	log    *Logger
	advice *advice
}

// container describes one of the lab's containers.
type container struct {
	ID, Service, State, Health string
}

// containers returns the project's containers, including stopped ones, keyed by service.
func (p *project) containers(ctx context.Context) (map[string]container, error) {
	out, err := p.docker.command(ctx, "ps", "--all", "--no-trunc", "--filter", "label=com.docker.compose.project="+p.name,
		"--format", `{{.ID}}|{{.Label "com.docker.compose.service"}}|{{.State}}|{{.Status}}`)
	if err != nil {
		return nil, err
	}
	all := make(map[string]container)
	for line := range strings.Lines(out) {
		parts := strings.SplitN(strings.TrimSpace(line), "|", 4)
		if len(parts) < 4 {
			continue
		}
		c := container{ID: parts[0], Service: parts[1], State: parts[2]}
		if _, health, ok := strings.Cut(parts[3], "("); ok && c.State == "running" {
			c.Health = strings.TrimPrefix(strings.TrimSuffix(health, ")"), "health: ")
		}
		all[c.Service] = c
	}
	return all, nil
}

// container returns the container of a service, or an error if it does not exist.
func (p *project) container(ctx context.Context, service string) (container, error) {
	all, err := p.containers(ctx)
	if err != nil {
		return container{}, err
	}
	if c, ok := all[service]; ok {
		return c, nil
	}
	if len(all) == 0 {
		return container{}, p.advice.down()
	}
	if service == database {
		o := p.advice.options()
		o.Forget = false
		return container{}, fmt.Errorf("this lab is running without PostgreSQL; run %q to add it, or to see what is missing",
			p.advice.upWith(o))
	}
	return container{}, fmt.Errorf("the lab has no %s container; %s", service, p.advice.startOver())
}

// compose runs docker compose, falling back to docker-compose.
func (p *project) compose(ctx context.Context, env []string, args ...string) error {
	d := docker{dir: p.docker.dir, env: env}
	args = append([]string{"--project-name", p.name, "--file", "docker-compose.yml"}, args...)
	if _, err := d.command(ctx, "compose", "version"); err == nil {
		_, err = d.command(ctx, append([]string{"compose"}, args...)...)
		return err
	}
	if _, err := exec.LookPath("docker-compose"); err != nil {
		return errors.New("cannot find Docker Compose; install the docker-compose-v2 plugin or docker-compose, and retry")
	}
	_, err := d.run(ctx, "docker-compose", args...)
	return err
}

// start runs docker compose up and fails as soon as any container exits.
func (p *project) start(ctx context.Context, env, services []string) error {
	ctx, cancel := context.WithTimeoutCause(ctx, 2*time.Minute,
		errors.New("the lab did not come up within two minutes; check \"docker ps\" and retry"))
	defer cancel()
	defer p.log.progress(func() string { return "waiting for the containers to become healthy" })()
	ended := make(chan error, 1)
	go func() { ended <- p.compose(ctx, env, append([]string{"up", "--detach", "--no-build"}, services...)...) }()
	next := time.NewTicker(time.Second)
	defer next.Stop()
	for {
		select {
		case err := <-ended:
			if crash := p.crashed(ctx); crash != nil {
				return crash
			}
			if errors.Is(err, errPortTaken) { // it is the client's port, which Up chooses at random
				return fmt.Errorf("%w; run %q to try another", err, p.advice.up())
			}
			return err
		case <-next.C:
			if crash := p.crashed(ctx); crash != nil {
				cancel()
				<-ended //nolint:errcheck // caused by the crash or the cancellation
				return crash
			}
		}
	}
}

// crashed returns an error, including the last log line, if a container has exited or is
// unhealthy.
func (p *project) crashed(ctx context.Context) error {
	all, err := p.containers(ctx)
	if err != nil {
		return nil //nolint:nilerr // the caller polls again, or Compose reports the error
	}
	for _, name := range append([]string{"consul", database}, append(slices.Clone(Members), "client")...) {
		c := all[name]
		if c.State != "exited" && c.State != "dead" && c.Health != "unhealthy" {
			continue
		}
		words := lastLogLine(p.docker.logs(ctx, c.ID))
		if c.Health == "unhealthy" {
			return fmt.Errorf("%s is unhealthy; last log line: %s; %s", name, words, p.advice.startOver())
		}
		return fmt.Errorf("%s exited on startup; last log line: %s", name, words)
	}
	return nil
}

// lastLogLine returns the last plain-text line of a log, or the last JSON line if there is
// no plain text.
func lastLogLine(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	for _, line := range slices.Backward(lines) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "{") {
			return line
		}
	}
	return lastLine(text, "(none)")
}

// grace is the number of seconds that a member gets to leave gracefully.
const grace = "15"

// restart stops the container gracefully if it is running, starts it, and waits until it
// is healthy.
func (p *project) restart(ctx context.Context, c container) error {
	verb := []string{"restart", "--time", grace, c.ID}
	if c.State != "running" {
		verb = []string{"start", c.ID}
	}
	if _, err := p.docker.command(ctx, verb...); err != nil {
		return err
	}
	return p.awaitReady(ctx, c)
}

// restartTimeout outlasts the 82 s that a member waits to replace a lost majority.
const restartTimeout = 2 * time.Minute

// awaitReady waits until a container is healthy. If that is slow, it prints the container's
// latest log message, which gives the reason.
func (p *project) awaitReady(ctx context.Context, c container) error {
	ctx, cancel := context.WithTimeoutCause(ctx, restartTimeout,
		fmt.Errorf("%s did not come up within two minutes; run \"docker logs %.12s\" to see why", c.Service, c.ID))
	defer cancel()
	defer p.log.progress(func() string {
		line := lastLine(p.docker.logs(ctx, c.ID), "no log output")
		var record struct{ Msg, Error string }
		if json.Unmarshal([]byte(line), &record) == nil {
			line = cmp.Or(record.Error, record.Msg)
		}
		return fmt.Sprintf("waiting for %s: %s", c.Service, line)
	})()
	next := time.NewTicker(200 * time.Millisecond)
	defer next.Stop()
	for {
		switch now, err := p.container(ctx, c.Service); {
		case err != nil || now.Health == "healthy":
			return err
		case now.State == "exited":
			return fmt.Errorf("%s exited on startup; last log line: %s", c.Service, lastLogLine(p.docker.logs(ctx, c.ID)))
		}
		select {
		case <-next.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// remove removes the project's containers, networks and volumes.
func (p *project) remove(ctx context.Context) error {
	label := "label=com.docker.compose.project=" + p.name
	for _, kind := range []struct{ list, remove []string }{
		{[]string{"ps", "--all", "--quiet", "--no-trunc"}, []string{"rm", "--force", "--volumes"}},
		{[]string{"network", "ls", "--quiet"}, []string{"network", "rm"}},
		{[]string{"volume", "ls", "--quiet"}, []string{"volume", "rm", "--force"}},
	} {
		out, err := p.docker.command(ctx, append(kind.list, "--filter", label)...)
		if ids := strings.Fields(out); err == nil && len(ids) > 0 {
			_, err = p.docker.command(ctx, append(kind.remove, ids...)...)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
