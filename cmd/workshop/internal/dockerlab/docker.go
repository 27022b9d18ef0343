package dockerlab

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
)

// docker runs the docker command and related programs.
type docker struct {
	dir string   // working directory
	env []string // added to this process's environment
}

// run runs a program and returns its output. The error is a single line meant for the
// learner.
func (d *docker) run(ctx context.Context, program string, args ...string) (string, error) {
	return d.pipe(ctx, nil, program, args...)
}

// feed runs docker with the given standard input.
func (d *docker) feed(ctx context.Context, in io.Reader, args ...string) (string, error) {
	return d.pipe(ctx, in, "docker", args...)
}

func (d *docker) pipe(ctx context.Context, in io.Reader, program string, args ...string) (string, error) {
	command := exec.CommandContext(ctx, program, args...)
	command.Stdin = in
	command.Dir = d.dir
	command.Env = append(command.Environ(), d.env...)
	var out, stderr bytes.Buffer
	command.Stdout, command.Stderr = &out, &stderr
	err := command.Run()
	if err == nil {
		return strings.TrimSpace(out.String()), nil
	}
	if ctx.Err() != nil {
		return "", context.Cause(ctx)
	}
	return strings.TrimSpace(out.String()), explainFailure(program, args, err, stderr.String()+out.String())
}

// logs returns the last lines of a container's standard output and standard error.
func (d *docker) logs(ctx context.Context, id string) string {
	command := exec.CommandContext(ctx, "docker", "logs", "--tail", "20", id)
	out, _ := command.CombinedOutput() // best effort
	return string(out)
}

// command runs docker.
func (d *docker) command(ctx context.Context, args ...string) (string, error) {
	return d.run(ctx, "docker", args...)
}

// notRunning is the explanation of several Docker errors.
const notRunning = "Docker is installed but not running; start it (open Docker Desktop, or run \"systemctl start docker\") and retry"

var errPortTaken = errors.New("a port that the lab needs is in use")

// knownErrors maps fragments of Docker's error output to explanations.
var knownErrors = []struct{ says, means string }{
	{"Cannot connect to the Docker daemon", notRunning},
	{"error during connect", notRunning},
	{"permission denied while trying to connect", "you don't have permission to use Docker; add yourself to the docker " +
		"group, log in again, and retry"},
	{"Minimum supported API version", "docker-compose is too old for this version of Docker; install the " +
		"docker-compose-v2 plugin and retry"},
	{"non-overlapping IPv4 address pool", "Docker has run out of addresses for the lab's networks; remove unused " +
		"networks with \"docker network prune\" and retry"},
	{"no space left on device", "the disk is full; free up some space, for example with \"docker system prune\", and retry"},
}

// explainFailure turns a failed command into a one-line error.
func explainFailure(program string, args []string, err error, output string) error {
	if errors.Is(err, exec.ErrNotFound) {
		return fmt.Errorf("%s was not found; install Docker from https://docs.docker.com/get-docker, open a new terminal, and retry",
			program)
	}
	if strings.Contains(output, "port is already allocated") || strings.Contains(output, "address already in use") {
		return errPortTaken
	}
	for _, t := range knownErrors {
		if strings.Contains(output, t.says) {
			return errors.New(t.means)
		}
	}
	return fmt.Errorf("%s %s failed: %s", program, args[0], lastLine(output, err.Error()))
}

// lastLine returns the last non-empty line of text, or otherwise if there is none.
func lastLine(text, otherwise string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	if last := strings.TrimSpace(lines[len(lines)-1]); last != "" {
		return last
	}
	return otherwise
}
