package labproc

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"regexp"
	"strings"

	"github.com/protocluster/workshop/internal/process"
)

// crashReport matches the first line of the runtime's report, which may follow an unfinished line of other output.
var crashReport = regexp.MustCompile(`(panic|fatal error): .*`)

// handlerPanic is in the first line of the report of a panic that an HTTP server has recovered from.
const handlerPanic = "panic serving "

// framePosition matches the second line of a frame in a stack trace.
var framePosition = regexp.MustCompile(`\.go:\d+( (\+0x|fp=).*)?$`)

// fileAndLine matches the end of a position in a stack trace.
var fileAndLine = regexp.MustCompile(`[^/]+\.go:\d+`)

// crashStatus is the exit status of a Go program after a panic or a fatal error.
const crashStatus = 2

// A Member is a process that runs the learner's code. It reports events of type E as JSON, among whatever that code prints.
// One goroutine calls OnEvent and OnPrint, in the order of the output.
type Member[E any] struct {
	Marker  string         // precedes each event; "" for an executable that has no events and reads no commands
	Places  *regexp.Regexp // matches a place in the learner's code, in a stack trace; nil means any in package main
	OnEvent func(E)
	OnPrint func(line string) // may be nil; it gets no stack traces

	// Start sets these.
	Process *process.Process
	Input   io.Writer // nil without a Marker

	// Until the process has exited, only the goroutine that reads its output uses these.
	lines   lineWriter
	end     End
	heading string // the latest line that looks like the start of a report; it becomes end.Report if a stack trace follows
}

// An End describes how a member's process has ended.
type End struct {
	Cause    Cause
	Report   string // the first line of the latest panic or fatal error; see [End.IsCrash]
	Place    string // the innermost frame of the learner's code after Report
	LastLine string
	Status   string // such as "exit status 1"
}

// A Cause is the reason why a process has ended.
type Cause int

// The causes. The learner's code is to blame for the first two.
const (
	Crashed       Cause = iota + 1 // at Place
	Exited                         // as by os.Exit or log.Fatal
	FailedOutside                  // it crashed without a frame of the learner's code
	Signaled
)

// IsCrash reports whether e.Report is the reason of the end. Otherwise it is empty, or the process has survived that panic.
func (e End) IsCrash() bool { return e.Cause != Exited && e.Cause != Signaled }

// DescribeCrash returns a sentence on the crash of the named member.
func (e End) DescribeCrash(name string) string {
	return fmt.Sprintf("%s crashed at %s with %.200q.", name, e.Place, e.Report)
}

// Start starts cmd. If cmd.Stdout is set, it gets a copy of all output. The caller must kill m.Process in the end.
func (m *Member[E]) Start(cmd *exec.Cmd) (err error) {
	cmd.Env = append(cmd.Environ(), "GOTRACEBACK=single") // so that only the goroutine that crashed has frames
	m.lines.deliver = m.read
	cmd.Stdout = io.MultiWriter(&m.lines, cmp.Or(cmd.Stdout, io.Discard))
	if m.Marker != "" {
		if m.Input, err = cmd.StdinPipe(); err != nil {
			return err
		}
	}

	m.Process, err = process.StartTree(cmd)
	return err
}

// Send sends a command as JSON. It ignores a process that has ended, which [Member.End] explains.
func (m *Member[E]) Send(command any) { _ = json.NewEncoder(m.Input).Encode(command) }

func (m *Member[E]) read(line string) {
	printed, encoded := m.split(line)
	if printed != "" {
		m.readPrinted(printed)
	}
	var e E
	if encoded != "" && json.Unmarshal([]byte(encoded), &e) == nil {
		m.OnEvent(e)
	}
}

// split separates what the learner's code has printed in a line from the event that follows it. Either may be "".
func (m *Member[E]) split(line string) (printed, encoded string) {
	if m.Marker != "" {
		line, encoded, _ = strings.Cut(line, m.Marker)
	}
	return strings.TrimSpace(line), encoded
}

func (m *Member[E]) readPrinted(line string) {
	previous := m.end.LastLine
	m.end.LastLine = line
	isHeading := crashReport.MatchString(line) || strings.Contains(line, handlerPanic)
	switch {
	case isHeading:
		m.heading = line
	case m.heading == "" && m.end.Report == "" && m.OnPrint != nil:
		m.OnPrint(line)
	case framePosition.MatchString(line):
		m.readFrame(previous, line)
	}
}

// readFrame handles the two lines of a frame in a stack trace.
func (m *Member[E]) readFrame(function, position string) {
	if m.heading != "" {
		m.end.Report, m.end.Place = m.heading, ""
		m.heading = ""
	}
	if m.end.Report != "" && m.end.Place == "" {
		m.end.Place = m.placeOf(function, position)
	}
}

// placeOf returns the place in the learner's code if the two lines of a stack trace are one of its frames, or else "".
func (m *Member[E]) placeOf(function, position string) string {
	switch {
	case m.Places != nil:
		return m.Places.FindString(position)
	case strings.HasPrefix(function, "main."):
		return fileAndLine.FindString(position)
	}
	return ""
}

// End waits for the process to exit, and returns the reason.
func (m *Member[E]) End() End {
	exit, hasFailed := errors.AsType[*exec.ExitError](m.Process.Wait())
	end := m.end
	unfinished, _ := m.split(string(m.lines.partial))
	end.LastLine = cmp.Or(unfinished, end.LastLine)
	end.Status = "exit status 0"
	if hasFailed {
		end.Status = exit.Error()
	}

	isRuntimeCrash := hasFailed && exit.ExitCode() == crashStatus && crashReport.MatchString(end.Report) &&
		!strings.Contains(end.Report, handlerPanic)
	if isRuntimeCrash {
		end.Report = crashReport.FindString(end.Report)
	}
	endsInItsTrace := end.Place != "" && framePosition.MatchString(end.LastLine) // a kill or a wrapper may have changed the status
	hasCrashed := isRuntimeCrash || endsInItsTrace
	switch {
	case end.Place != "" && hasCrashed:
		end.Cause = Crashed
	case hasCrashed:
		end.Cause = FailedOutside
	case hasFailed && !exit.Exited():
		end.Cause = Signaled
	default:
		end.Cause = Exited
	}
	return end
}
