package labproc

import (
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

// crashStatus is the exit status of a Go program after a panic or a fatal error.
const crashStatus = 2

// A Member is a process that runs the learner's code. It reports events of type E as JSON, among whatever that code prints.
// One goroutine calls OnEvent and OnPrint, in the order of the output.
type Member[E any] struct {
	Marker  string         // precedes each event
	Places  *regexp.Regexp // matches a place in the learner's code, in a stack trace
	OnEvent func(E)
	OnPrint func(line string) // may be nil; it gets no stack traces

	// Start sets these.
	Process *process.Process
	Input   io.Writer

	end     End // only the goroutine that reads the output uses this and hasHung, until the process has exited
	hasHung bool
}

// An End describes how a member's process has ended.
type End struct {
	Cause    Cause
	Report   string // the report of a hang, or the first line of the latest panic or fatal error
	Place    string // the innermost frame of the learner's code after Report
	LastLine string
	Status   string // such as "exit status 1"
}

// A Cause is the reason why a process has ended.
type Cause int

// The causes. The learner's code is to blame for the first three.
const (
	Crashed       Cause = iota + 1 // at Place
	Hung                           // at Place
	Exited                         // as by os.Exit or log.Fatal
	FailedOutside                  // it crashed or hung without a frame of the learner's code
	Signaled
)

// DescribeCrash returns a sentence on the crash of the named member.
func (e End) DescribeCrash(name string) string {
	return fmt.Sprintf("%s crashed at %s with %.200q.", name, e.Place, e.Report)
}

// Start starts cmd. The caller must kill m.Process in the end.
func (m *Member[E]) Start(cmd *exec.Cmd) (err error) {
	cmd.Env = append(cmd.Environ(), "GOTRACEBACK=single") // so that only the goroutine that crashed has frames
	cmd.Stdout = &lineWriter{deliver: m.read}
	if m.Input, err = cmd.StdinPipe(); err != nil {
		return err
	}
	m.Process, err = process.StartTree(cmd)
	return err
}

// Send sends a command as JSON. It ignores a process that has ended, which [Member.End] explains.
func (m *Member[E]) Send(command any) { _ = json.NewEncoder(m.Input).Encode(command) }

// NoteHang records that the member has reported a hang, and is about to print its stacks and exit. Only OnEvent may call it.
func (m *Member[E]) NoteHang(report string) { m.hasHung, m.end.Report, m.end.Place = true, report, "" }

func (m *Member[E]) read(line string) {
	printed, encoded, _ := strings.Cut(line, m.Marker)
	if printed = strings.TrimSpace(printed); printed != "" {
		m.readPrinted(printed)
	}
	var e E
	if json.Unmarshal([]byte(encoded), &e) == nil {
		m.OnEvent(e)
	}
}

func (m *Member[E]) readPrinted(line string) {
	m.end.LastLine = line
	switch crash := crashReport.FindString(line); {
	case crash != "" && !m.hasHung:
		m.end.Report, m.end.Place = crash, ""
	case m.end.Report == "" && m.OnPrint != nil:
		m.OnPrint(line)
	case m.end.Report != "" && m.end.Place == "":
		m.end.Place = m.Places.FindString(line)
	}
}

// End waits for the process to exit, and returns the reason.
func (m *Member[E]) End() End {
	exit, hasFailed := errors.AsType[*exec.ExitError](m.Process.Wait())
	end := m.end
	end.Status = "exit status 0"
	if hasFailed {
		end.Status = exit.Error()
	}

	hasCrashed := end.Report != "" && hasFailed && exit.ExitCode() == crashStatus // the learner's code may only have printed "panic:"
	switch {
	case end.Place != "" && m.hasHung:
		end.Cause = Hung
	case end.Place != "":
		end.Cause = Crashed
	case m.hasHung || hasCrashed:
		end.Cause = FailedOutside
	case hasFailed && !exit.Exited():
		end.Cause = Signaled
	default:
		end.Cause = Exited
	}
	return end
}
