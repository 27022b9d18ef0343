package main

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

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
	cmd.Stdout = &eventWriter{deliver: deliver}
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

// An eventWriter turns a member's output into events.
type eventWriter struct {
	deliver func(wire.Event)
	partial []byte // the end of the line that is being written
}

func (w *eventWriter) Write(p []byte) (int, error) {
	const maxLine = 64 << 10 // more than any event
	for line := range bytes.Lines(p) {
		w.partial = append(w.partial[max(0, len(w.partial)-maxLine):], line...)
		if !bytes.HasSuffix(line, []byte("\n")) {
			break
		}
		printed, encoded, _ := strings.Cut(string(w.partial), wire.Marker)
		w.partial = nil
		if printed = strings.TrimSpace(printed); printed != "" {
			w.deliver(wire.Event{Kind: wire.Printed, Text: printed})
		}
		var e wire.Event
		if json.Unmarshal([]byte(encoded), &e) == nil {
			w.deliver(e)
		}
	}
	return len(p), nil
}
