package suite

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
)

// ErrFull is returned when the tests cannot be built because a disk is full.
var ErrFull = errors.New("cannot run the tests because the disk is full; free up some space, for example with \"go " +
	"clean -cache\", and retry (your code and progress are safe)")

// binarySize is the approximate size of a test binary.
const binarySize = 16 << 20

// full reports whether go test failed because of a full disk. The go command does not
// always say so: when its cache is full, it may report existing packages as missing.
func full(ctx context.Context, results []*Result, written ...[]byte) bool {
	for _, text := range written {
		if bytes.Contains(text, []byte("no space left on device")) || bytes.Contains(text, []byte("not enough space on the disk")) {
			return true
		}
	}
	if !slices.ContainsFunc(results, func(r *Result) bool { return r.Ended == Broken || len(r.Tests) == 0 && r.Price == nil }) {
		return false
	}
	dirs := []string{os.TempDir()}
	if out, err := exec.CommandContext(ctx, "go", "env", "GOCACHE", "GOTMPDIR").Output(); err == nil {
		dirs = append(dirs, strings.Split(strings.TrimSpace(string(out)), "\n")...)
	}
	return slices.ContainsFunc(dirs, func(dir string) bool {
		_, full := errors.AsType[*atomicfile.FullError](atomicfile.CheckSpace(dir, binarySize))
		return full
	})
}
