package wallet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/gobuild"
	"github.com/protocluster/workshop/internal/console"
)

// Programs is the directory of the lab's two programs.
type Programs string

// Build compiles the programs from the workshop at root. The overlay file may be "".
func (p Programs) Build(ctx context.Context, root, overlay string) error {
	const source = "./cmd/workshop/internal/wallet/"
	dir := string(p) + string(filepath.Separator)
	args := []string{"-ldflags=-s -w", "-overlay=" + overlay, "-o", dir, source + "auditor", source + "member"}
	var output strings.Builder
	err := gobuild.Command{Dir: root, Args: args, Output: &output}.Run(ctx)
	if _, failed := errors.AsType[*exec.ExitError](err); failed {
		return fmt.Errorf("the lab could not be compiled with your code; fix this and retry:\n%s", strings.TrimSpace(output.String()))
	}
	return err
}

// A Lab is a running auditor. The auditor reads [Options], and writes a [Server] and then the results, all as JSON.
type Lab struct {
	Server Server

	cmd    *exec.Cmd
	stdin  io.WriteCloser
	stdout *json.Decoder
	stderr strings.Builder
}

// Start starts the lab, and returns once Consul is ready. The lab stops when ctx is done. If Start
// succeeds, the caller must call [Lab.Close].
func (p Programs) Start(ctx context.Context, o Options) (*Lab, error) {
	l := &Lab{cmd: exec.CommandContext(ctx, filepath.Join(string(p), "auditor"))}
	stdin, stdinErr := l.cmd.StdinPipe()
	stdout, stdoutErr := l.cmd.StdoutPipe()
	if err := errors.Join(stdinErr, stdoutErr); err != nil {
		return nil, err
	}
	l.stdin = stdin
	l.stdout = json.NewDecoder(stdout)
	l.cmd.Stderr = &l.stderr
	l.cmd.Cancel = stdin.Close
	console.Group(l.cmd) // Ctrl-C must not reach the auditor while it cleans up
	if err := l.cmd.Start(); err != nil {
		return nil, err
	}
	if json.NewEncoder(stdin).Encode(o) != nil || l.stdout.Decode(&l.Server) != nil {
		return nil, l.failure(ctx)
	}
	return l, nil
}

// Results waits for the scenarios, and returns their results in the order of [Options.Scenarios].
func (l *Lab) Results(ctx context.Context) ([]Result, error) {
	var results []Result
	if l.stdout.Decode(&results) != nil {
		return nil, l.failure(ctx)
	}
	return results, nil
}

// Close stops the members and Consul, and waits until they are gone.
func (l *Lab) Close() {
	_ = l.stdin.Close()
	_ = l.cmd.Wait() // Start and Results report a failure
}

// failure stops the lab, and returns the reason why its output ended.
func (l *Lab) failure(ctx context.Context) error {
	l.Close()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if text := strings.TrimSpace(l.stderr.String()); text != "" {
		return errors.New(text)
	}
	return fmt.Errorf("the lab stopped early (%v); run it again", l.cmd.ProcessState)
}
