package lab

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
	"github.com/protocluster/workshop/internal/ports"
)

// Options configures [Lab.Up].
type Options struct {
	Code   Code
	Port   int    // the dashboard's port on 127.0.0.1
	Users  int    // number of users; 0 means $LAB_USERS, or else 1,000
	Lookup string // overrides the lookup implied by Code; for testing the check itself
	Forget bool   // run without PostgreSQL, so users lose their visit counts on deactivation

	StandIns []*course.Exercise // with Mine, the exercises for which the reference solution stands in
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
	if all, err := l.project.containers(ctx); err != nil || len(all) > 0 {
		if err == nil {
			l.Log.Printf("removing the lab that is already running")
			err = l.Down(ctx)
		}
		if err != nil {
			return err
		}
	}
	if err := available(ctx, o.Port); err != nil {
		return err
	}
	consul, err := l.images.choose(ctx, consulImage())
	if err != nil {
		return err
	}
	postgres, err := l.images.databaseImage(ctx, o)
	if err != nil {
		return err
	}
	l.Log.Printf("building the members with %s", o.Code.title())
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
	s := &state{Code: o.Code, Port: o.Port, ClientPort: clientPort, Token: rand.Text(), Since: time.Now(), Forget: o.Forget}
	if err := os.Remove(l.files.path("actions.jsonl")); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := l.files.saveState(s); err != nil {
		return err
	}
	defer l.warnOfOverload(ctx, o)
	if err := l.startContainers(ctx, o, consul, postgres, clientPort); err != nil {
		return err
	}
	if err := l.startControl(ctx, s); err != nil {
		return err
	}
	return l.awaitHealthy(ctx, time.Minute)
}

// startContainers starts the containers from the given images, without PostgreSQL if postgres is "".
func (l *Lab) startContainers(ctx context.Context, o Options, consul, postgres string, clientPort int) error {
	env, services := []string{
		"CONSUL_IMAGE=" + consul, "MEMBER_IMAGE=" + o.Code.image(),
		"MEMBER_LOOKUP=" + cmp.Or(o.Lookup, o.Code.lookup()), fmt.Sprint("LAB_PORT=", clientPort),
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

// available returns an error if the local port is in use.
func available(ctx context.Context, port int) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		return fmt.Errorf("port %d is in use; choose another with \"go tool workshop lab up -port %d\"", port, port+10)
	}
	return listener.Close()
}
