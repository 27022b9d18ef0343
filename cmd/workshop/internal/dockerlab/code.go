package dockerlab

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/gobuild"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// Exercise is the ID of the exercise that assembles [labproc.Mine].
const Exercise = "4.11"

// Codes lists every valid [labproc.Code].
var Codes = []labproc.Code{labproc.Library, labproc.Solutions, labproc.Mine}

func memberImageName(c labproc.Code) string { return "protocluster-lab/member:" + string(c) }

// titleOf returns a human-readable name for c.
func titleOf(c labproc.Code) string {
	switch c {
	case labproc.Solutions:
		return "the chapter 4 reference solutions"
	case labproc.Mine:
		return "your chapter 4 code"
	}
	return "the library's lookup"
}

// creditOf says which of a check's results come from c, and which from the library.
func creditOf(c labproc.Code) string {
	if c == labproc.Library {
		return "These results come from the library. None of your code ran."
	}
	whose := titleOf(c)
	if c == labproc.Mine {
		whose += " and its stand-ins"
	}
	return "From " + whose + `:
  which member hosts each user, and how many users move
    (Members, Placement and Lookup)
  the wait before a takeover, and rejecting requests without a lease
    (Failover and Minority)
  stopping the quiet users (Eviction)
From the library and the lab's ledger:
  detecting failures, starting each user once, rerouting requests, saving,
  and rejecting late writes
The library removes a silent member only after its lease has expired, so here
the gate only adds a wait. The lines on double activations, stale replies and
lost writes can be ok even if Lookup or Failover is wrong. For a cluster that
only your parts protect, run:
  go tool workshop lab parts`
}

// lookupOf returns the value of the member's -lookup flag.
func lookupOf(c labproc.Code) string {
	if c == labproc.Library {
		return "partition"
	}
	return "chapter4"
}

// memberImage builds the member image for c. The image is based on scratch, so no
// image registry is needed.
func (b *builder) memberImage(ctx context.Context, c labproc.Code, standIns []*course.Exercise, arch string) error {
	dir := b.files.path("image-" + string(c))
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if err := b.compile(ctx, c, standIns, arch, filepath.Join(dir, "member")); err != nil {
		return err
	}
	return b.imageOf(ctx, dir, memberImageName(c), "FROM scratch\nCOPY member /member\nUSER 65532:65532\nENTRYPOINT [\"/member\"]\n")
}

// compile compiles the member program for the Docker host's architecture.
func (b *builder) compile(ctx context.Context, c labproc.Code, standIns []*course.Exercise, arch, program string) error {
	// Omit -trimpath, which would force the standard library to be recompiled.
	args := []string{"-v", "-ldflags=-s -w", "-o", program}
	if c != labproc.Library {
		args = append(args, "-tags=chapter4")
	}
	if c == labproc.Solutions {
		standIns = b.course.Exercises()
	}
	if len(standIns) > 0 {
		plan := new(variant.Plan)
		for _, e := range standIns {
			if !e.HasCode() {
				continue
			}
			if err := plan.Solution(e); err != nil {
				return err
			}
		}
		overlay, err := plan.Write(b.course.Root)
		if err != nil {
			return err
		}
		args = append(args, "-overlay="+overlay)
	}
	var log buildLog
	build := gobuild.Command{
		Dir: b.course.Root, Args: append(args, "./cmd/member"), Output: &log, Notifier: b.log,
		Env: []string{"CGO_ENABLED=0", "GOOS=linux", "GOARCH=" + arch},
	}
	defer b.log.progress(func() string { return fmt.Sprintf("%d packages compiled", log.lines.Load()) })()
	if err := build.Run(ctx); err != nil {
		return compileError(c, packageLine.ReplaceAllString(log.text.String(), ""), err)
	}
	return nil
}

// buildLog collects the output of go build -v, which prints a line for each package.
type buildLog struct {
	text  bytes.Buffer
	lines atomic.Int64
}

func (b *buildLog) Write(p []byte) (int, error) {
	b.lines.Add(int64(bytes.Count(p, []byte("\n"))))
	return b.text.Write(p)
}

var packageLine = regexp.MustCompile(`(?m)^\S+\n`)

var place = regexp.MustCompile(`(?m)^(\S+\.go:\d+)(?::\d+)?: (.*)$`)

// compileError returns an error that points to the first compiler error in output.
func compileError(c labproc.Code, output string, err error) error {
	if errors.Is(err, exec.ErrNotFound) {
		return errors.New("go was not found in PATH; install Go 1.27 or later from https://go.dev/dl, then open a new terminal")
	}
	what := "the member"
	if c == labproc.Mine {
		what = "the member with your code"
	}
	if at := place.FindStringSubmatch(output); at != nil {
		return fmt.Errorf("%s does not compile: %s: %s; fix the error and retry", what, strings.TrimPrefix(at[1], "./"), at[2])
	}
	return fmt.Errorf("%s does not compile: %s", what, lastLine(output, err.Error()))
}
