package lab

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/internal/checker"
	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

const (
	// Dir is the directory that holds the lab's state, relative to the repository root.
	Dir = ".workshop/lab"
	// Project is the default Docker Compose project name.
	Project = "protocluster-lab"
	// Port is the dashboard's default port on 127.0.0.1.
	Port = 8080
	// Watched is the user whose host the scenarios target.
	Watched = "123"
)

// Members lists the names of the member containers.
var Members = []string{"member-1", "member-2", "member-3"}

// database is the name of the PostgreSQL container, which can also be a fault's target.
const database = "postgres"

// Lab is a cluster that runs in containers.
type Lab struct {
	Course   *course.Course
	Root     string // repository root
	Project  string // Compose project that labels all of the lab's resources
	Logf     func(format string, args ...any)
	Now      func() time.Time // nil means time.Now
	LoadFile string           // holds the load average; "" means /proc/loadavg
	Interval time.Duration    // between progress reports; 0 means 10 s

	docker docker
}

// Open returns the lab for the given project, whether or not it is running.
func Open(c *course.Course, project string, logf func(format string, args ...any)) *Lab {
	var mu sync.Mutex
	return &Lab{Course: c, Root: c.Root, Project: project, docker: docker{dir: c.Root}, Logf: func(format string, args ...any) {
		mu.Lock()
		defer mu.Unlock()
		logf(format, args...)
	}}
}

// progress prints status and the elapsed time periodically, until stop is called.
func (l *Lab) progress(status func() string) (stop func()) {
	began, next, done := time.Now(), time.NewTicker(cmp.Or(l.Interval, 10*time.Second)), make(chan struct{})
	var printing sync.WaitGroup
	printing.Go(func() {
		for {
			select {
			case <-next.C:
				l.Logf("  %3.0f s: %s", time.Since(began).Seconds(), status())
			case <-done:
				return
			}
		}
	})
	return func() {
		next.Stop()
		close(done)
		printing.Wait()
	}
}

// ErrDown is returned when the lab is not running.
var ErrDown = errors.New("the lab is not running; start it with \"go tool workshop lab up\"")

// state is saved by Up for later commands.
type state struct {
	Code       Code        `json:"code"`
	Port       int         `json:"port"`       // the dashboard with buttons
	ClientPort int         `json:"clientPort"` // the client's own dashboard, without buttons
	Token      string      `json:"token"`      // authorizes requests to the control server
	Since      time.Time   `json:"since"`      // earlier events have already been reported
	Prediction *Prediction `json:"prediction,omitempty"`
}

func (l *Lab) path(name string) string {
	return filepath.Join(l.Root, filepath.FromSlash(Dir), l.Project, name)
}

func (l *Lab) state() (*state, error) {
	text, err := os.ReadFile(l.path("state.json"))
	if errors.Is(err, os.ErrNotExist) {
		return nil, ErrDown
	}
	s := new(state)
	if err == nil {
		err = json.Unmarshal(text, s)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the lab's state: %w; run \"go tool workshop lab down\", then \"lab up\", to start over", err)
	}
	return s, nil
}

// running returns the state saved by Up. If the lab was started with docker compose
// directly, running derives the state from the containers. Such a lab has no buttons.
func (l *Lab) running(ctx context.Context) (*state, error) {
	s, err := l.state()
	if !errors.Is(err, ErrDown) {
		return s, err
	}
	all, err := l.containers(ctx)
	if err != nil || all["client"].ID == "" {
		return nil, ErrDown
	}
	s = &state{Code: Library, Port: Port}
	out, err := l.docker.command(ctx, "port", all["client"].ID, "8080")
	if _, port, found := strings.Cut(strings.TrimSpace(out), ":"); err == nil && found {
		if n, err := strconv.Atoi(port); err == nil {
			s.Port = n
		}
	}
	s.ClientPort = s.Port
	return s, nil
}

func (l *Lab) saveState(s *state) error {
	text, err := json.MarshalIndent(s, "", "\t")
	if err != nil {
		return err
	}
	return atomicfile.Write(l.path("state.json"), append(text, '\n'))
}

// Action records a fault or repair that was applied to the lab.
type Action struct {
	At   time.Time `json:"at"`
	Verb Verb      `json:"verb"`
	Who  string    `json:"who"`
	With string    `json:"with,omitempty"` // the other side of a partition
	Took Duration  `json:"took,omitzero"`  // how long Docker took
}

// Duration is an alias for [time.Duration].
type Duration = time.Duration

// note appends a to the action log, from which the timeline is drawn.
func (l *Lab) note(a Action) error {
	text, err := json.Marshal(a)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(l.path("actions.jsonl")), 0o755); err != nil { // Up may not have been called
		return err
	}
	file, err := os.OpenFile(l.path("actions.jsonl"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = file.Write(append(text, '\n'))
	return errors.Join(err, file.Close())
}

// actions returns the actions taken since the given time.
func (l *Lab) actions(since time.Time) ([]Action, error) {
	text, err := os.ReadFile(l.path("actions.jsonl"))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	var all []Action
	for lines := bufio.NewScanner(bytes.NewReader(text)); lines.Scan(); {
		var a Action
		if err := json.Unmarshal(lines.Bytes(), &a); err != nil {
			return nil, fmt.Errorf("cannot read %s: %w", l.path("actions.jsonl"), err)
		}
		if !a.At.Before(since) {
			all = append(all, a)
		}
	}
	return all, err
}

// container describes one of the lab's containers.
type container struct {
	ID, Service, State, Health string
}

// containers returns the project's containers, including stopped ones, keyed by service.
func (l *Lab) containers(ctx context.Context) (map[string]container, error) {
	out, err := l.docker.command(ctx, "ps", "--all", "--no-trunc", "--filter", "label=com.docker.compose.project="+l.Project,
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
func (l *Lab) container(ctx context.Context, service string) (container, error) {
	all, err := l.containers(ctx)
	if err != nil {
		return container{}, err
	}
	if c, ok := all[service]; ok {
		return c, nil
	}
	if len(all) == 0 {
		return container{}, ErrDown
	}
	if service == database {
		return container{}, errors.New("this lab is running without PostgreSQL; run \"go tool workshop lab up\" to see what is missing")
	}
	return container{}, fmt.Errorf("the lab has no %s container; run \"go tool workshop lab down\", then \"lab up\", to "+
		"recreate it", service)
}

// maxSkew is the largest clock skew that is ignored.
const maxSkew = time.Second

// Report returns what the client has observed since the given time. All times are
// converted to this machine's clock, because Docker may run in a virtual machine whose
// clock drifts during sleep.
func (l *Lab) Report(ctx context.Context, since time.Time) (*checker.Report, error) {
	r, ahead, err := l.report(ctx, since)
	if err != nil || ahead.Abs() < maxSkew {
		return r, err
	}
	if !since.IsZero() {
		if r, ahead, err = l.report(ctx, since.Add(ahead)); err != nil {
			return nil, err
		}
	}
	r.Shift(-ahead)
	return r, nil
}

// report returns the client's report in the client's own time, and a lower bound on how
// far its clock is ahead. The bound allows for Docker being slow to run the query.
func (l *Lab) report(ctx context.Context, since time.Time) (r *checker.Report, ahead time.Duration, err error) {
	c, err := l.container(ctx, "client")
	if err != nil {
		return nil, 0, err
	}
	if c.State != "running" {
		return nil, 0, fmt.Errorf("the client is %s, so nothing is observing the cluster; run \"go tool workshop lab "+
			"down\", then \"lab up\", to restart it",
			c.State)
	}
	query := ""
	if !since.IsZero() {
		query = "?since=" + url.QueryEscape(since.UTC().Format(time.RFC3339Nano))
	}
	now := l.Now
	if now == nil {
		now = time.Now
	}
	began := now()
	out, err := l.docker.command(ctx, "exec", c.ID, "/member", "-probe", "http://127.0.0.1:7070/report"+query)
	ended := now()
	if err != nil {
		return nil, 0, fmt.Errorf("failed to get the client's report: %w", err)
	}
	r = new(checker.Report)
	if err := json.Unmarshal([]byte(out), r); err != nil {
		return nil, 0, fmt.Errorf("failed to decode the client's report: %w", err)
	}
	if r.Until.IsZero() {
		return r, 0, nil
	}
	return r, max(r.Until.Sub(ended), min(0, r.Until.Sub(began))), nil
}

// Owner returns the member that hosts user, as last seen by the client.
func (l *Lab) Owner(ctx context.Context, user string) (string, error) {
	r, err := l.Report(ctx, time.Now())
	if err != nil {
		return "", err
	}
	home := r.Homes[user]
	if !slices.Contains(Members, home) {
		return "", fmt.Errorf("user/%s is not active on any member; run \"go tool workshop lab status\" to see which "+
			"members are up", user)
	}
	return home, nil
}
