package runner

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/gobuild"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// regenerate regenerates the exercise's Go code if its .proto files have changed. Errors
// in those files are returned as a result, like a build failure. The result is nil if
// there are none.
func (rn *Runner) regenerate(ctx context.Context, e *course.Exercise) (*suite.Result, error) {
	if old, err := outdated(e); !old || err != nil {
		return nil, err
	}
	rn.term.ShowStatus("Generating code for " + e.Title + "…")
	problems, err := Generate(ctx, rn.term, rn.course.Root, e)
	rn.term.EraseStatus()
	if errors.Is(err, errNoGenerator) && cloned(e) {
		fmt.Fprintf(rn.term.Stderr, "%v\nThe generated code for %s is newer than its .proto file, so using it as is.\n", err, e.Title)
		return nil, nil
	}
	if err != nil || len(problems) == 0 {
		return nil, err
	}
	return &suite.Result{Exercise: e, Ended: suite.Broken, Build: problems}, nil
}

// errNoGenerator reports a failure of the generator itself rather than an error in a
// .proto file.
var errNoGenerator = errors.New("failed to build the code generator (it needs the network the first time)")

// cloned reports whether the exercise's generated code is newer than its .proto files, as
// it is after a Git checkout. When the generator runs, it gives both the same
// modification time.
func cloned(e *course.Exercise) bool {
	names, err := ProtoFiles(e)
	made, errMade := GeneratedFiles(e)
	return errors.Join(err, errMade) == nil && newest(made).After(newest(names))
}

// outdated reports whether the exercise's generated code does not match its .proto files.
// It compares modification times for equality, because protogen copies the time of the
// .proto files and a restored file may be older. Unmodified stubs need no generated code.
func outdated(e *course.Exercise) (bool, error) {
	names, err := ProtoFiles(e)
	if err != nil || len(names) == 0 {
		return false, err
	}
	made, err := GeneratedFiles(e)
	if err != nil {
		return false, err
	}
	if len(made) > 0 {
		return !newest(names).Equal(newest(made)), nil
	}
	stubs, err := variant.Stubs(e)
	if err != nil {
		return false, err
	}
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil || !learner.Identical(text, stubs[filepath.Base(name)]) {
			return true, err
		}
	}
	return false, nil
}

// newest returns the latest modification time among files.
func newest(files []string) (last time.Time) {
	for _, name := range files {
		if info, err := os.Stat(name); err == nil && info.ModTime().After(last) {
			last = info.ModTime()
		}
	}
	return last
}

// ProtoFiles returns the paths of the learner's .proto files for e.
func ProtoFiles(e *course.Exercise) (files []string, err error) {
	names, err := e.Sources(e.LearnerDir())
	for _, name := range names {
		if path.Ext(name) == ".proto" {
			files = append(files, e.Path(e.LearnerDir(), name))
		}
	}
	return files, err
}

// GeneratedFiles returns the paths of the generated files for e.
func GeneratedFiles(e *course.Exercise) (files []string, err error) {
	names, err := e.GoFiles(e.LearnerDir())
	for _, name := range names {
		if course.Generated(name) {
			files = append(files, e.Path(e.LearnerDir(), name))
		}
	}
	return files, err
}

// BuildGenerator builds the generator and its plugins into .bin.
func BuildGenerator(ctx context.Context, n gobuild.Notifier, root string) error {
	bin := filepath.Join(root, ".bin") + string(filepath.Separator)
	programs := []string{
		"./tools/protogen",
		"./cmd/protoc-gen-go-grain",
		"google.golang.org/protobuf/cmd/protoc-gen-go",
		"google.golang.org/grpc/cmd/protoc-gen-go-grpc",
	}

	var output bytes.Buffer
	build := gobuild.Command{Dir: root, Args: append([]string{"-o", bin}, programs...), Output: &output, Notifier: n}
	if err := build.Run(ctx); err != nil {
		return cmp.Or(ctx.Err(), fmt.Errorf("%w: %w\n%s", errNoGenerator, err, bytes.TrimSpace(output.Bytes())))
	}
	return nil
}

// Generate runs the generator and returns the errors it found in the .proto files.
func Generate(ctx context.Context, n gobuild.Notifier, root string, e *course.Exercise) (problems []string, err error) {
	if err := BuildGenerator(ctx, n, root); err != nil {
		return nil, err
	}
	names, err := ProtoFiles(e)
	if err != nil {
		return nil, err
	}
	written := newest(names) // the generator may miss anything saved after this point
	failure, err := runQuietly(ctx, root, filepath.Join(root, ".bin", "protogen"),
		"-plugins=protoc-gen-go,protoc-gen-go-grpc,protoc-gen-go-grain", "-I", e.LearnerDir(), e.LearnerDir())
	if err != nil || failure != "" {
		return strings.Split(strings.TrimPrefix(failure, "protogen: "), "\n"), err
	}
	made, err := GeneratedFiles(e)
	for _, name := range made { // including files that the generator left unchanged
		err = errors.Join(err, os.Chtimes(name, time.Time{}, written))
	}
	return nil, err
}

// runQuietly runs a program in dir and returns its output if it fails.
func runQuietly(ctx context.Context, dir, name string, args ...string) (failure string, err error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), gobuild.NoWorkspace)
	out, err := cmd.CombinedOutput()
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	if _, failed := errors.AsType[*exec.ExitError](err); failed {
		return string(bytes.TrimSpace(out)), nil
	}
	return "", err
}
