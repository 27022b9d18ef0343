package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/process"
	"github.com/protocluster/workshop/internal/wholewire"
)

var (
	// crashReport matches the first line of the runtime's report, which may follow an unfinished line of other output.
	crashReport = regexp.MustCompile(`(panic|fatal error): .*`)
	// wholePlace and partsPlace match a place in the member of each lab, in a stack trace.
	wholePlace = regexp.MustCompile(`chapters/chapter4/19_whole/[\w.-]+\.go:\d+`)
	partsPlace = regexp.MustCompile(`chapters/chapter4/(\d\d_\w+|parts)/[^/]+\.go:\d+`)
)

// A member is one process of wholenode.
type member struct {
	name    string
	places  *regexp.Regexp
	deliver func(wholewire.Event)
	process *process.Process
	input   io.Writer

	// Only read uses these until the process has exited.
	crash    string // the first line of the latest panic or fatal error
	place    string // the innermost frame of the learner's code after it
	lastLine string
}

func (m *member) start(ctx context.Context, programs wholelab.Programs, args []string) (err error) {
	cmd := exec.CommandContext(context.WithoutCancel(ctx), filepath.Join(string(programs), "wholenode"), args...)
	cmd.Env = append(os.Environ(), "GOTRACEBACK=single")
	cmd.Stdout = labproc.Lines(m.read)
	m.input, err = cmd.StdinPipe()
	if err != nil {
		return err
	}

	m.process, err = process.StartTree(cmd)
	return err
}

// advancePause begins the next phase of a pause, as package wholewire describes.
func (m *member) advancePause() {
	_, _ = io.WriteString(m.input, "\n") // the next poll finds a process that has ended
}

// tell sends a command of the parts lab.
func (m *member) tell(c wholewire.Command) {
	_ = json.NewEncoder(m.input).Encode(c) // the next poll finds a process that has ended
}

// read takes note of a line of output.
func (m *member) read(line string) {
	printed, encoded, _ := strings.Cut(line, wholewire.Marker)
	var e wholewire.Event
	if json.Unmarshal([]byte(encoded), &e) == nil {
		m.deliver(e)
	}

	m.lastLine = cmp.Or(strings.TrimSpace(printed), m.lastLine)
	if crash := crashReport.FindString(printed); crash != "" {
		m.crash = crash
		m.place = ""
	} else if m.crash != "" && m.place == "" {
		m.place = m.places.FindString(printed)
	}
}

// explainEnd records why the process has exited.
func (m *member) explainEnd(r *wholelab.Record) {
	switch {
	case m.place != "":
		r.Crash = fmt.Sprintf("%s crashed at %s with %.200q.", m.name, m.place, m.crash)
		r.Place = m.place
	case m.crash != "":
		r.Trouble = fmt.Sprintf("%s crashed outside your code with %.200q.", m.name, m.crash)
	default:
		status := "exit status 0"
		err := m.process.Wait()
		if err != nil {
			status = err.Error()
		}
		exit, hasStatus := errors.AsType[*exec.ExitError](err)
		r.Exited = err == nil || hasStatus && exit.Exited()
		r.Trouble = fmt.Sprintf("%s ended early (%s). Its last output was %.200q.", m.name, status, m.lastLine)
	}
}
