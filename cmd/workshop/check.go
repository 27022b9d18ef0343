package main

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

// check is the result of checking one prerequisite. If the prerequisite is missing, fix
// explains how to get it.
type check struct{ what, fix string }

// checks returns the prerequisite checks in the order they run.
func (a *app) checks() []func(ctx context.Context) check {
	return []func(ctx context.Context) check{hasGo, a.builds, a.findsRaces, a.canSaveProgress, opensPorts, hasDocker}
}

func hasGo(ctx context.Context) check {
	out, err := exec.CommandContext(ctx, "go", "env", "GOVERSION").Output()
	if err != nil {
		return check{"Go was not found in PATH", "Install Go 1.26 or later from https://go.dev/dl, then open a new terminal."}
	}
	return check{what: strings.TrimSpace(string(out)) + " is installed"}
}

// builds compiles the packages that all exercises depend on, showing its progress.
func (a *app) builds(ctx context.Context) check {
	a.term.println("      Compiling dependencies. This takes a minute or two the first time…")
	build := exec.CommandContext(ctx, "go", "build", "-v", "./chapters/todo", "./exercises_test/internal/...", "./pkg/protocluster/actor",
		"github.com/stretchr/testify/require") // used by a test in chapter 5
	build.Dir = a.course.Root
	output, err := build.StderrPipe()
	if err == nil {
		err = build.Start()
	}
	last := ""
	if err == nil {
		lines := bufio.NewScanner(output)
		for count := 1; lines.Scan(); count++ {
			last = lines.Text()
			a.term.note(fmt.Sprintf("      %d packages, compiling %s", count, last))
		}
		err = build.Wait()
		a.term.erase()
	}
	if err != nil {
		return check{"The workshop failed to build: " + last,
			"Run \"go mod download\" while you are online, then run \"go tool workshop start\" again."}
	}
	return check{what: `The workshop builds. To work offline, first run "go mod download" and "` + downloadSlides + `".`}
}

func (a *app) findsRaces(context.Context) check {
	if !a.runner.detector() {
		return check{"No C compiler was found, so the race detector is unavailable",
			"All exercises work without it. If you install gcc or clang, solved exercises will be checked for data races."}
	}
	return check{what: "The race detector is available"}
}

// canSaveProgress checks that the progress directory is writable.
func (a *app) canSaveProgress(context.Context) check {
	dir := filepath.Join(a.course.Root, progress.Dir)
	err := os.MkdirAll(dir, 0o755)
	if err == nil {
		var file *os.File
		if file, err = os.CreateTemp(dir, "check-*"); err == nil {
			_ = file.Close()
			err = os.Remove(file.Name())
		}
	}
	if err != nil {
		return check{"Your progress cannot be saved: " + err.Error(), "Move the workshop to a directory that you can write to."}
	}
	return check{what: "Your progress is saved in " + progress.Dir + ", on this machine only"}
}

func opensPorts(ctx context.Context) check {
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return check{"Cannot listen on 127.0.0.1", "The lab needs local ports. Check whether a firewall is blocking them."}
	}
	_ = listener.Close()
	return check{what: "Local ports are available"}
}

func hasDocker(context.Context) check {
	if _, err := exec.LookPath("docker"); err != nil {
		return check{"Docker was not found", "Only the lab in chapter 4 needs Docker. All exercises work without it."}
	}
	return check{what: "Docker is installed, so you can run the lab in chapter 4"}
}
