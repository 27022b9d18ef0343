package main

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"
)

// visitor is a log writer that fetches the dashboard when the member is up, and then
// makes the member leave.
type visitor struct {
	upWatcher
	t   *testing.T
	url string
	got string
}

func (v *visitor) Write(line []byte) (int, error) {
	n, err := v.upWatcher.Write(line)
	switch entry := v.lines[len(v.lines)-1]; entry["msg"] {
	case "dashboard":
		v.url = entry["url"].(string)
	case "up":
		v.visit()
	}
	return n, err
}

func (v *visitor) visit() {
	ctx, cancel := context.WithTimeout(v.t.Context(), time.Minute)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, v.url, nil)
	if err != nil {
		v.t.Error(err)
		return
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		v.t.Error(err)
		return
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		v.t.Error(err)
	}
	v.got = string(text)
}

func TestRun_ServesDashboardUntilShutdown(t *testing.T) {
	args := []string{"-name", "m1", "-bind", "127.0.0.1:0", "-cluster", t.Name(), "-dashboard", "127.0.0.1:0"}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	log := &visitor{cancel: cancel, t: t}
	if err := run(ctx, args, log); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(log.got, t.Name()) || !strings.Contains(log.got, "Members") {
		t.Errorf("unexpected dashboard at %q: %q", log.url, log.got)
	}
	if response, err := http.Get(log.url); err == nil {
		_ = response.Body.Close()
		t.Error("the dashboard is still served after the member left")
	}
}

func TestRun_DashboardPortInUse(t *testing.T) {
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	args := []string{"-bind", "127.0.0.1:0", "-cluster", t.Name(), "-dashboard", l.Addr().String()}
	if err := run(t.Context(), args, io.Discard); err == nil || !strings.Contains(err.Error(), "is the port in use?") {
		t.Errorf("run = %v, want a port-in-use error", err)
	}
}
