package runner

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
)

// NoCompiler is the reason for skipping the race detector on a machine that can't build it.
const NoCompiler = "no C compiler was found that can build the race detector. Install gcc or clang, and unset CGO_ENABLED if it is 0. " +
	"Then run the tests again."

// A Detector describes the race detector on this machine. Each function asks the go command at most once.
type Detector struct {
	IsEnabled func() bool // cgo is on, so a build with the detector is worth trying; the answer is quick
	Works     func() bool // it is enabled, and an empty program builds with it; the answer is slow if Go's build cache is cold
}

// NewDetector returns the detector of the go command. Once ctx is done, its functions may wrongly return false.
func NewDetector(ctx context.Context) Detector {
	isEnabled := sync.OnceValue(func() bool {
		out, err := exec.CommandContext(ctx, "go", "env", "CGO_ENABLED").Output() // 0 if there is no C compiler
		return err == nil && strings.TrimSpace(string(out)) == "1"
	})
	return Detector{IsEnabled: isEnabled, Works: sync.OnceValue(func() bool { return isEnabled() && buildWithDetector(ctx) == nil })}
}

// buildWithDetector builds an empty program with the race detector. Compiling a package would not do, because some toolchains
// fail only when they link.
func buildWithDetector(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "workshop-race-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	program := filepath.Join(dir, "main.go")
	if err := os.WriteFile(program, []byte("package main\n\nfunc main() {}\n"), 0o600); err != nil {
		return err
	}
	return exec.CommandContext(ctx, "go", "build", "-race", "-o", os.DevNull, program).Run()
}
