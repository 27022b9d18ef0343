package main

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet/wire"
)

// A member is a member's process, and what the auditor has received from it.
type member struct {
	labproc.Member[wire.Event]

	name    string
	session string
	view    []string
	paused  bool // it has reached its pause, and may have resumed since
	renewed bool // one of its heartbeats has been answered
	killed  bool
	replies map[int]wire.Event // by call
}

// start starts the process, and passes its events to deliver.
func (m *member) start(ctx context.Context, config wire.Config, deliver func(wire.Event)) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(context.WithoutCancel(ctx), filepath.Join(filepath.Dir(self), "member"))
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1") // for the member's watchdog

	m.Marker, m.Places = wire.Marker, learnerFrame
	m.OnPrint = func(line string) { deliver(wire.Event{Kind: wire.Printed, Text: line}) }
	m.OnEvent = func(e wire.Event) {
		if e.Kind == wire.Hung {
			m.NoteHang(e.Text)
		}
		deliver(e)
	}
	if err := m.Start(cmd); err != nil {
		return err
	}
	m.Send(config)
	return nil
}

func (m *member) hasReplied(call int) bool {
	_, ok := m.replies[call]
	return ok
}
