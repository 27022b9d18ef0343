package dockerlab

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

// Status is a snapshot of the lab.
type Status struct {
	Code        labproc.Code
	Page        string // URL of the dashboard
	Rows        []Row
	Epoch       uint64 // epoch of the client's view
	Unavailable int    // users that are unavailable
	Users       int
	Cuts        []string // "member-1 from consul"
	Silence     string   // why the client's report is unavailable, or ""
}

// Row describes one container.
type Row struct {
	Name   string
	State  string // running, paused, exited
	Health string // healthy, unhealthy, starting; "" if not running
	Users  int    // users whose last reply came from this member
	InView bool   // whether the member is in the client's view
}

// Status returns the lab's current status.
func (l *Lab) Status(ctx context.Context) (*Status, error) {
	s, err := l.running(ctx)
	if err != nil {
		return nil, err
	}
	all, err := l.project.containers(ctx)
	if err != nil {
		return nil, err
	}
	cuts, err := l.project.cuts(ctx, all)
	if err != nil {
		return nil, err
	}
	st := &Status{Code: s.Code, Page: fmt.Sprintf("http://127.0.0.1:%d", s.Port)}
	for _, cut := range cuts {
		st.Cuts = append(st.Cuts, strings.Join(cut[:], separator))
	}
	on, view := map[string]int{}, map[string]bool{}
	if r, err := l.Report(ctx, s.Since); err != nil {
		st.Silence = err.Error()
	} else {
		st.Epoch, st.Unavailable, st.Users, on = r.Epoch, r.Unavailable, r.Users, r.On()
		for _, m := range r.Members {
			view[m] = true
		}
	}
	names := append([]string{"consul", "client"}, Members...)
	if all[database].ID != "" {
		names = slices.Insert(names, 1, database)
	}
	for _, name := range names {
		c := all[name]
		if c.State == "" {
			c.State = "missing"
		}
		st.Rows = append(st.Rows, Row{Name: name, State: c.State, Health: c.Health, Users: on[name], InView: view[name]})
	}
	return st, nil
}
