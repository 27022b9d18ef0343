package suite

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

// errFlood reports that a run was stopped because it printed too much, usually in a loop that never ends.
var errFlood = errors.New("suite: too much output")

// floodLimit returns how many bytes of events a run may produce. It is many times what the tests themselves need.
func (o Options) floodLimit(exercises int) int {
	const base, each = 4 << 20, 1 << 20
	return base + each*exercises*max(o.Count, 1)
}

// limitedBuffer collects output up to a limit, and calls exceeded for each write that doesn't fit.
type limitedBuffer struct {
	text     []byte
	limit    int
	exceeded func()
}

func (b *limitedBuffer) Write(p []byte) (int, error) {
	if len(b.text)+len(p) > b.limit {
		b.exceeded()
	} else {
		b.text = append(b.text, p...)
	}
	return len(p), nil
}

// rerunFlooded tests exercises whose run ended with errFlood. Printing is no reason to fail, so each still gets its verdict.
func rerunFlooded(ctx context.Context, root string, exercises []*course.Exercise, o Options) ([]*Result, error) {
	if len(exercises) == 1 {
		return runAbridged(ctx, root, exercises[0], o)
	}
	var results []*Result
	for i := range exercises {
		one, err := goTest(ctx, root, exercises[i:i+1], o)
		if err != nil {
			return nil, err
		}
		results = append(results, one...)
	}
	return results, nil
}

// runAbridged runs e's test binary directly, and drops most of its output. The go command would keep all of it in memory, and read
// it so slowly that a loop would take minutes to use up its CPU time.
func runAbridged(ctx context.Context, root string, e *course.Exercise, o Options) ([]*Result, error) {
	dir, err := os.MkdirTemp(os.Getenv("GOTMPDIR"), "workshop-binary-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	binary, pkg := filepath.Join(dir, "test.exe"), "./"+e.TestDir()
	build := append([]string{"test", "-c", "-o", binary, pkg}, o.buildFlags()...)
	if out, err := o.command(ctx, root, "go", build...).CombinedOutput(); err != nil {
		broken := &Result{Exercise: e, Ended: Broken, Build: strings.Split(string(out), "\n")} // edited since the first run
		return []*Result{broken}, ctx.Err()
	}

	args := []string{"-test.v=test2json", "-test.paniconexit0", fmt.Sprint("-test.failfast=", o.First)}
	for _, flag := range o.testFlags() {
		args = append(args, "-test."+strings.TrimPrefix(flag, "-"))
	}
	var output abridger
	test := o.command(ctx, e.Path(e.TestDir()), binary, args...)
	test.Stdout = &output
	test.Stderr = &output
	err = test.Run()
	if _, failed := errors.AsType[*exec.ExitError](err); failed {
		fmt.Fprintf(&output, "\n%v\n%sFAIL\n", err, frameMark) // as the go command does
	} else if err != nil {
		return nil, cmp.Or(ctx.Err(), fmt.Errorf("suite: %w", err))
	}

	convert := o.command(ctx, root, "go", "tool", "test2json", "-p", pkg)
	convert.Stdin = &output.kept
	events, err := convert.Output()
	if err != nil {
		return nil, cmp.Or(ctx.Err(), fmt.Errorf("suite: go tool test2json: %w", err))
	}
	return Collect([]*course.Exercise{e}, bytes.NewReader(events))
}
