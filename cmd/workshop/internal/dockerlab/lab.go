package dockerlab

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/internal/checker"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

const (
	// Dir is the directory that holds the lab's state, relative to the repository root.
	Dir = ".workshop/lab"
	// Project is the default Docker Compose project name.
	Project = "protocluster-lab"
	// Port is the dashboard's default port on 127.0.0.1.
	Port = 8080
	// Watched is the user whose member the scenarios target.
	Watched = "123"
)

// Members lists the names of the member containers.
var Members = []string{"member-1", "member-2", "member-3"}

// database is the name of the PostgreSQL container, which can also be a fault's target.
const database = "postgres"

// Lab is a cluster that runs in containers.
type Lab struct {
	Log      *Logger
	Now      func() time.Time // nil means time.Now
	LoadFile string           // holds the load average; "" means /proc/loadavg

	root    string // repository root
	files   store
	project *project
	images  *builder
	advice  *advice
}

// Open returns the lab with the given Compose project name, whether or not it is running.
func Open(c *course.Course, name string, logf func(format string, args ...any)) *Lab {
	log, d := &Logger{logf: logf}, docker{dir: c.Root}
	files := store(filepath.Join(c.Root, filepath.FromSlash(Dir), name))
	a := &advice{project: name, files: files}
	return &Lab{
		Log: log, root: c.Root, files: files, advice: a,
		project: &project{name: name, docker: d, log: log, advice: a},
		images:  &builder{course: c, docker: d, files: files, log: log},
	}
}

// ErrDown is wrapped by the error of a method that needs a running lab, if there is none.
var ErrDown = errors.New("the lab is not running")

// saved returns the state saved by Up.
func (l *Lab) saved() (*state, error) {
	s, err := l.files.loadState()
	switch {
	case errors.Is(err, ErrDown):
		return nil, l.advice.down()
	case err != nil:
		return nil, fmt.Errorf("%w; %s", err, l.advice.startOver())
	}
	return s, nil
}

// running returns the state saved by Up. If the lab was started with docker compose
// directly, running derives the state from the containers. Such a lab has no buttons.
func (l *Lab) running(ctx context.Context) (*state, error) {
	s, err := l.saved()
	if !errors.Is(err, ErrDown) {
		return s, err
	}
	all, err := l.project.containers(ctx)
	if err != nil || all["client"].ID == "" {
		return nil, l.advice.down()
	}
	s = &state{Code: labproc.Library, Port: Port}
	out, err := l.project.docker.command(ctx, "port", all["client"].ID, "8080")
	if _, port, found := strings.Cut(strings.TrimSpace(out), ":"); err == nil && found {
		if n, err := strconv.Atoi(port); err == nil {
			s.Port = n
		}
	}
	s.ClientPort = s.Port
	return s, nil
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
	c, err := l.project.container(ctx, "client")
	if err != nil {
		return nil, 0, err
	}
	if c.State != "running" {
		return nil, 0, fmt.Errorf("the client is %s, so nothing is observing the cluster; %s", c.State, l.advice.startOver())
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
	out, err := l.project.docker.command(ctx, "exec", c.ID, "/member", "-probe", "http://127.0.0.1:7070/report"+query)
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
		return "", fmt.Errorf("user/%s is not active on any member; run %q to see which members are up", user, l.Command("status"))
	}
	return home, nil
}
