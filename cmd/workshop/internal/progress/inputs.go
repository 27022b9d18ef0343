package progress

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"go/parser"
	"go/token"
	"os"
	"runtime"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

const modulePrefix = "github.com/protocluster/workshop/"

// InputsFingerprint returns a hash of all the code that e's tests are built from: the tests, the
// workshop's packages that they import directly or indirectly, go.mod and the version of Go.
// If a lab judges e, the learner's program takes the place of the tests.
func InputsFingerprint(e *course.Exercise) (string, error) {
	requirements, err := os.ReadFile(e.Path("go.mod"))
	if err != nil {
		return "", err
	}
	sum := sha256.New()
	fmt.Fprintf(sum, "%s %x\n", runtime.Version(), sha256.Sum256(requirements))
	dirs := []string{e.TestDir()}
	if e.Judged {
		dirs = []string{e.LearnerDir()}
	}
	for i := 0; i < len(dirs); i++ {
		names, err := e.GoFiles(dirs[i])
		if err != nil {
			return "", err
		}
		for _, name := range names {
			if dirs[i] != e.TestDir() && strings.HasSuffix(name, "_test.go") {
				continue
			}
			text, err := os.ReadFile(e.Path(dirs[i], name))
			if err != nil {
				return "", err
			}
			fmt.Fprintf(sum, "%s/%s %x\n", dirs[i], name, sha256.Sum256(text))
			for _, dir := range importedDirs(text) {
				if !slices.Contains(dirs, dir) {
					dirs = append(dirs, dir)
				}
			}
		}
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}

// importedDirs returns the directories of the workshop's packages that a Go file imports.
func importedDirs(text []byte) (dirs []string) {
	parsed, _ := parser.ParseFile(token.NewFileSet(), "", text, parser.ImportsOnly) // a partial result is enough
	for _, spec := range parsed.Imports {
		if dir, ok := strings.CutPrefix(strings.Trim(spec.Path.Value, "\"`"), modulePrefix); ok {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}
