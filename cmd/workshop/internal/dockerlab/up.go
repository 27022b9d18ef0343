package dockerlab

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/internal/ports"
)

// Options configures [Lab.Up].
type Options struct {
	Code   labproc.Code `json:"code"`
	Port   int          `json:"port"`   // the dashboard's port on 127.0.0.1
	Users  int          `json:"users"`  // number of users; 0 means $LAB_USERS, or else 1,000
	Lookup string       `json:"lookup"` // overrides the lookup implied by Code; for testing the check itself
	Forget bool         `json:"forget"` // run without PostgreSQL, so users lose their visit counts on deactivation

	StandIns []*course.Exercise `json:"-"` // with Mine, the exercises for which the reference solution stands in
}

// Up builds the members and starts the lab, first removing any lab that is already
// running. It returns once the dashboard is up and all users respond. On an overloaded
// machine, it suggests fewer users.
func (l *Lab) Up(ctx context.Context, o Options) error {
	if o.Users == 0 {
		o.Users, _ = strconv.Atoi(os.Getenv("LAB_USERS")) // the Compose file has the default
	}
	arch, err := l.images.arch(ctx)
	if err != nil {
		return err
	}
	if err := l.removeRunning(ctx); err != nil {
		return err
	}
	if err := l.files.saveOptions(o); err != nil {
		return err
	}
	if available(ctx, o.Port) != nil {
		return l.portInUse(ctx, o)
	}
	consul, err := l.images.choose(ctx, consulImage())
	if err != nil {
		return err
	}
	postgres, err := l.images.databaseImage(ctx, o)
	if err != nil {
		return err
	}
	l.Log.Printf("building the members with %s", titleOf(o.Code))
	built := l.images.sources(o.Code) // read first, so that an edit during the build counts as a later one
	if err := l.images.memberImage(ctx, o.Code, o.StandIns, arch); err != nil {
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
	s := &state{Code: o.Code, Port: o.Port, ClientPort: clientPort, Token: rand.Text(), Since: time.Now(), Forget: o.Forget, Sources: built}
	if err := os.Remove(l.files.path("actions.jsonl")); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := l.files.saveState(s); err != nil {
		return err
	}
	defer l.warnOfOverload(ctx)
	if err := l.startContainers(ctx, o, consul, postgres, clientPort); err != nil {
		return err
	}
	if err := l.startControl(ctx, s); err != nil {
		return err
	}
	return l.awaitHealthy(ctx, time.Minute)
}

// removeRunning removes the lab if it has any containers.
func (l *Lab) removeRunning(ctx context.Context) error {
	all, err := l.project.containers(ctx)
	if err != nil || len(all) == 0 {
		return err
	}
	l.Log.Printf("removing the lab that is already running")
	return l.Down(ctx)
}

// startContainers starts the containers from the given images, without PostgreSQL if postgres is "".
func (l *Lab) startContainers(ctx context.Context, o Options, consul, postgres string, clientPort int) error {
	env, services := []string{
		"CONSUL_IMAGE=" + consul, "MEMBER_IMAGE=" + memberImageName(o.Code),
		"MEMBER_LOOKUP=" + cmp.Or(o.Lookup, lookupOf(o.Code)), fmt.Sprint("LAB_PORT=", clientPort),
	}, []string{"client"} // Compose also starts its dependencies
	if o.Users > 0 {
		env = append(env, fmt.Sprint("LAB_USERS=", o.Users))
	}
	if postgres == "" {
		l.Log.Printf("starting Consul, three members and a client")
		env = append(env, "MEMBER_STORE=")
	} else {
		l.Log.Printf("starting Consul, PostgreSQL, three members and a client")
		env, services = append(env, "POSTGRES_IMAGE="+postgres), append(services, database)
	}
	return l.project.start(ctx, env, services)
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
			return fmt.Errorf("after %v, the client sees %s, and %d of %d users are unavailable; run %q for details",
				timeout, strings.Join(r.Members, ", "), r.Unavailable, r.Users, l.Command("status"))
		}
		return fmt.Errorf("the client did not respond for %v; %s", timeout, l.advice.startOver())
	}
}

// Down stops the control server and removes the lab's containers, networks and volumes, if
// they exist. It touches nothing else and can be retried after an error.
func (l *Lab) Down(ctx context.Context) error {
	if err := l.stopControl(ctx); err != nil {
		return err
	}
	if err := l.project.remove(ctx); err != nil {
		return err
	}
	for _, name := range []string{"state.json", "actions.jsonl"} {
		if err := os.Remove(l.files.path(name)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return nil
}

// portInUse returns an error that suggests the same lab on a free port.
func (l *Lab) portInUse(ctx context.Context, o Options) error {
	const step, attempts = 10, 100
	taken := o.Port
	for range attempts {
		o.Port += step
		if available(ctx, o.Port) == nil {
			return fmt.Errorf("port %d is in use; choose another with %q", taken, l.advice.upWith(o))
		}
	}
	o.Port = Port
	return fmt.Errorf("cannot listen on port %d or those after it; add -port with a free one to %q", taken, l.advice.upWith(o))
}

// available returns an error if the local port is in use.
func available(ctx context.Context, port int) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		return err
	}
	return listener.Close()
}
