package main

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet/wire"
	"github.com/protocluster/workshop/internal/process"
)

// A member is a member's process, and what the auditor has received from it.
type member struct {
	name    string
	process *process.Process
	input   *json.Encoder

	session string
	view    []string
	paused  bool // it has reached its pause, and may have resumed since
	renewed bool // one of its heartbeats has been answered
	killed  bool
	replies map[int]wire.Event // by call
	ending  ending
}

// start starts the process, and passes its events to deliver.
func (m *member) start(ctx context.Context, config wire.Config, deliver func(wire.Event)) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(context.WithoutCancel(ctx), filepath.Join(filepath.Dir(self), "member"))
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1", "GOTRACEBACK=single") // for the member's watchdog, and for ending
	cmd.Stdout = labproc.Lines(func(line string) { readEvents(line, deliver) })
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	if m.process, err = process.Start(cmd); err != nil {
		return err
	}
	m.input = json.NewEncoder(stdin)
	_ = m.input.Encode(config) // if the process has ended, its output explains why
	return nil
}

func (m *member) hasReplied(call int) bool {
	_, ok := m.replies[call]
	return ok
}

// readEvents turns a line of a member's output into events.
func readEvents(line string, deliver func(wire.Event)) {
	printed, encoded, _ := strings.Cut(line, wire.Marker)
	if printed = strings.TrimSpace(printed); printed != "" {
		deliver(wire.Event{Kind: wire.Printed, Text: printed})
	}
	var e wire.Event
	if json.Unmarshal([]byte(encoded), &e) == nil {
		deliver(e)
	}
}
