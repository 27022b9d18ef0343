package lab

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/internal/ports"
)

// Options configures [Lab.Up].
type Options struct {
	Code   Code
	Port   int    // the dashboard's port on 127.0.0.1
	Lookup string // overrides the lookup implied by Code; for testing the check itself
	Forget bool   // run without PostgreSQL, so users lose their visit counts on deactivation
}

// Up builds the members and starts the lab, first removing any lab that is already
// running. It returns once the dashboard is up and all users respond.
func (l *Lab) Up(ctx context.Context, o Options) error {
	arch, err := l.arch(ctx)
	if err != nil {
		return err
	}
	if all, err := l.containers(ctx); err != nil || len(all) > 0 {
		if err == nil {
			l.Logf("removing the lab that is already running")
			err = l.Down(ctx)
		}
		if err != nil {
			return err
		}
	}
	if err := available(ctx, o.Port); err != nil {
		return err
	}
	consul, err := l.choose(ctx, consulImage())
	if err != nil {
		return err
	}
	postgres, err := l.databaseImage(ctx, o)
	if err != nil {
		return err
	}
	l.Logf("building the members with %s", o.Code.title())
	if err := l.memberImage(ctx, o.Code, arch); err != nil {
		return err
	}
	free, err := ports.Free(ctx, 2) // chosen after the slow build, so that it is likely to stay free
	if err != nil {
		return err
	}
	clientPort := free[0]
	if clientPort == o.Port {
		clientPort = free[1]
	}
	s := &state{Code: o.Code, Port: o.Port, ClientPort: clientPort, Token: rand.Text(), Since: time.Now()}
	if err := os.Remove(l.path("actions.jsonl")); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := l.saveState(s); err != nil {
		return err
	}
	env, services := []string{
		"CONSUL_IMAGE=" + consul, "MEMBER_IMAGE=" + o.Code.image(),
		"MEMBER_LOOKUP=" + cmp.Or(o.Lookup, o.Code.lookup()), fmt.Sprint("LAB_PORT=", clientPort),
	}, []string{"client"} // Compose also starts its dependencies
	if postgres == "" {
		l.Logf("starting Consul, three members and a client")
		env = append(env, "MEMBER_STORE=")
	} else {
		l.Logf("starting Consul, PostgreSQL, three members and a client")
		env, services = append(env, "POSTGRES_IMAGE="+postgres), append(services, database)
	}
	if err := l.start(ctx, env, services); err != nil {
		return err
	}
	if err := l.startControl(ctx, s); err != nil {
		return err
	}
	return l.awaitHealthy(ctx, time.Minute)
}

// databaseImage returns the PostgreSQL image, or "" if the lab will run without one. If
// the default image is unavailable, it prints the reason and returns "".
func (l *Lab) databaseImage(ctx context.Context, o Options) (string, error) {
	if o.Forget {
		return "", nil
	}
	name, err := l.choose(ctx, postgresImage())
	if err != nil && ctx.Err() == nil && os.Getenv(postgresImage().setting) == "" {
		l.Logf("%v; %s", err, noPostgresNote)
		return "", nil
	}
	return name, err
}

// start runs docker compose up and fails as soon as any container exits.
func (l *Lab) start(ctx context.Context, env, services []string) error {
	ctx, cancel := context.WithTimeoutCause(ctx, 2*time.Minute,
		errors.New("the lab did not come up within two minutes; check \"docker ps\" and retry"))
	defer cancel()
	defer l.progress(func() string { return "waiting for the containers to become healthy" })()
	ended := make(chan error, 1)
	go func() { ended <- l.compose(ctx, env, append([]string{"up", "--detach", "--no-build"}, services...)...) }()
	next := time.NewTicker(time.Second)
	defer next.Stop()
	for {
		select {
		case err := <-ended:
			if crash := l.crashed(ctx); crash != nil {
				return crash
			}
			return err
		case <-next.C:
			if crash := l.crashed(ctx); crash != nil {
				cancel()
				<-ended //nolint:errcheck // caused by the crash or the cancellation
				return crash
			}
		}
	}
}

// crashed returns an error, including the last log line, if a container has exited or is
// unhealthy.
func (l *Lab) crashed(ctx context.Context) error {
	all, err := l.containers(ctx)
	if err != nil {
		return nil //nolint:nilerr // the caller polls again, or Compose reports the error
	}
	for _, name := range append([]string{"consul", database}, append(slices.Clone(Members), "client")...) {
		c := all[name]
		if c.State != "exited" && c.State != "dead" && c.Health != "unhealthy" {
			continue
		}
		words := lastLogLine(l.docker.logs(ctx, c.ID))
		if c.Health == "unhealthy" {
			return fmt.Errorf("%s is unhealthy; last log line: %s; run \"go tool workshop lab down\", then \"lab up\", to "+
				"retry", name, words)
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

// awaitHealthy waits until the client sees all members and all users respond.
func (l *Lab) awaitHealthy(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		r, err := l.Report(ctx, time.Now())
		if err == nil && len(r.Members) == len(Members) && r.Unavailable == 0 && len(r.Homes) == r.Users && r.Users > 0 {
			return nil
		}
		select {
		case <-ctx.Done():
		case <-time.After(200 * time.Millisecond):
			continue
		}
		switch {
		case err != nil && !errors.Is(err, context.DeadlineExceeded):
			return err
		case r != nil:
			return fmt.Errorf("after %v, the client sees %s, and %d of %d users are unavailable; run \"go tool workshop "+
				"lab status\" for details",
				timeout, strings.Join(r.Members, ", "), r.Unavailable, r.Users)
		}
		return fmt.Errorf("the client did not respond for %v; run \"go tool workshop lab down\", then \"lab up\", to retry", timeout)
	}
}

// Down stops the control server and removes the lab's containers, networks and volumes, if
// they exist. It touches nothing else and can be retried after an error.
func (l *Lab) Down(ctx context.Context) error {
	if err := l.stopControl(ctx); err != nil {
		return err
	}
	label := "label=com.docker.compose.project=" + l.Project
	for _, kind := range []struct{ list, remove []string }{
		{[]string{"ps", "--all", "--quiet", "--no-trunc"}, []string{"rm", "--force", "--volumes"}},
		{[]string{"network", "ls", "--quiet"}, []string{"network", "rm"}},
		{[]string{"volume", "ls", "--quiet"}, []string{"volume", "rm", "--force"}},
	} {
		out, err := l.docker.command(ctx, append(kind.list, "--filter", label)...)
		if ids := strings.Fields(out); err == nil && len(ids) > 0 {
			_, err = l.docker.command(ctx, append(kind.remove, ids...)...)
		}
		if err != nil {
			return err
		}
	}
	for _, name := range []string{"state.json", "actions.jsonl"} {
		if err := os.Remove(l.path(name)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return nil
}

// available returns an error if the local port is in use.
func available(ctx context.Context, port int) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		return fmt.Errorf("port %d is in use; choose another with \"go tool workshop lab up -port %d\"", port, port+10)
	}
	return listener.Close()
}
