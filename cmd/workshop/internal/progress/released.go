package progress

import (
	_ "embed"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/checksum"
)

// releasedStubs lists the hashes of the stubs in earlier releases, each computed
// as checksum.Hash(code(stub)). A learner who keeps the chapters directory across
// an update still has these files.
//
//go:embed released.sum
var releasedStubs string

// Unmodified reports whether the learner's file equals stub, or a stub from an
// earlier release, apart from comments and formatting.
func Unmodified(file, stub []byte) bool {
	return Same(file, stub) || strings.Contains(releasedStubs, checksum.Hash(code(file)))
}
