package gobuild

import (
	"context"
	"fmt"
	"io"
	"os/exec"
	"regexp"
	"strings"
)

// A DownloadError reports that a build failed for lack of a module that could not be downloaded.
type DownloadError struct {
	Module string
	Cause  string // in the words of the go command, or ""
}

// Advice says what has happened and what to do, without the cause.
func (e *DownloadError) Advice() string {
	return fmt.Sprintf("the download of the Go module %s failed; check your network connection and the GOPROXY setting, "+
		"and try again", e.Module)
}

func (e *DownloadError) Error() string {
	if e.Cause == "" {
		return e.Advice()
	}
	return e.Advice() + "\nThe go command reported: " + e.Cause
}

// A Notifier tells the learner that a download has begun. The call comes from another goroutine, and ends before the go command
// has been waited for. A nil Notifier reports nothing, which suits a build in the background.
type Notifier interface {
	PrintNotice(text string)
}

const downloadNotice = "Downloading Go modules. If this stalls, check your network connection."

// Downloads follows the standard error of one go command, to learn which modules it downloads.
type Downloads struct {
	notifier Notifier // nil once it has been called
	output   strings.Builder
}

// NewDownloads returns a Downloads that calls n when the first download begins.
func NewDownloads(n Notifier) *Downloads { return &Downloads{notifier: n} }

var downloading = regexp.MustCompile(`(?m)^go: downloading (\S+) v\S+`)

// Write implements [io.Writer].
func (d *Downloads) Write(text []byte) (int, error) {
	d.output.Write(text)
	if d.notifier != nil && downloading.MatchString(d.output.String()) {
		d.notifier.PrintNotice(downloadNotice)
		d.notifier = nil
	}
	return len(text), nil
}

// Tee returns a writer that writes to both d and w, which may be nil.
func (d *Downloads) Tee(w io.Writer) io.Writer {
	if w == nil {
		return d
	}
	return io.MultiWriter(d, w)
}

// Err returns a [*DownloadError] if the go command, which ran in dir and has failed, left a download unfinished. The build
// messages are those that it didn't write to its standard error.
func (d *Downloads) Err(ctx context.Context, dir string, messages ...string) error {
	var modules []string
	for _, m := range downloading.FindAllStringSubmatch(d.output.String(), -1) {
		modules = append(modules, m[1])
	}
	if len(modules) == 0 {
		return nil
	}

	// The words of a failure depend on the proxy and the network, so ask which modules are still absent.
	list := exec.CommandContext(ctx, "go", append([]string{"list", "-m", "-e", "-f={{if not .Dir}}{{.Path}}{{end}}"}, modules...)...)
	list.Dir = dir
	list.Env = append(list.Environ(), NoWorkspace, "GOPROXY=off")
	out, _ := list.Output() // without an answer, the caller reports the build's own output
	absent := strings.Fields(string(out))
	if len(absent) == 0 {
		return nil
	}

	failure := &DownloadError{Module: absent[0]}
	if m := importError.FindStringSubmatch(d.output.String() + strings.Join(messages, "\n")); m != nil {
		failure.Cause = m[1]
	}
	return failure
}

// importError matches the error that the go command reports at the import of a package that it couldn't load.
var importError = regexp.MustCompile(`\.go:\d+:\d+: (.*)`)
