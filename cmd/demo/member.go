package main

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/protocluster/workshop/internal/process"
)

// A member is a cluster member that runs in its own process.
type member struct {
	*process.Process

	name     string
	address  string // its remote address
	endpoint string // its gossip address, which other nodes use as a seed
	page     string // the URL of its dashboard, if any
}

// startMember starts program and waits until it logs that it is up.
func startMember(ctx context.Context, program, name string, flags []string) (*member, error) {
	m := &member{name: name}
	up := make(chan struct{})
	read := func(line []byte) {
		var entry struct{ Msg, Address, Endpoint, URL string }
		if json.Unmarshal(line, &entry) != nil {
			return // not a JSON log line
		}
		switch {
		case m.address != "": // once the member is up, other goroutines read its fields
		case entry.Endpoint != "":
			m.endpoint = entry.Endpoint
		case entry.URL != "":
			m.page = entry.URL
		case entry.Msg == "up":
			m.address = entry.Address
			close(up)
		}
	}
	args := append([]string{"-name", name, "-cluster", clusterName, "-log-level", "debug"}, flags...)
	var err error
	if m.Process, err = start(process.Lines(read), program, args...); err != nil {
		return nil, fmt.Errorf("demo: start %s: %w; run \"make demo\" to build it", program, err)
	}
	err = m.Await(ctx, func(ctx context.Context) bool {
		select {
		case <-up:
			return true
		case <-ctx.Done():
			return false
		}
	})
	if err != nil {
		return nil, fmt.Errorf("demo: %s: %w", name, err)
	}
	return m, nil
}

// drain asks the member to leave and waits for it to exit. It returns an error if the
// exit status is not 0.
func (m *member) drain(ctx context.Context) error {
	if err := m.Terminate(); err != nil {
		return fmt.Errorf("demo: failed to ask %s to leave: %w", m.name, err)
	}
	select {
	case <-m.Done():
	case <-ctx.Done():
		m.Kill()
		return fmt.Errorf("demo: %s did not leave in time; recent output:\n%s", m.name, m.Output())
	}
	if err := m.Wait(); err != nil {
		return fmt.Errorf("demo: %s failed while leaving: %w; recent output:\n%s", m.name, err, m.Output())
	}
	return nil
}
