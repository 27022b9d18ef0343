// Package wholelab is the lab of Whole cluster. It runs a member as three processes of wholenode, and kills, restarts
// and pauses the host of user/123.
//
// The program in director plays the scenes. Each of its steps waits for what the members report, so a slow machine only
// takes longer. [Judge] turns those reports into a verdict, and [Chart] into a picture. Read verdict.go first.
package wholelab

import (
	"context"
	"path/filepath"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

// Exercise is the ID of Whole cluster.
const Exercise = "4.19"

// Members lists the names of the three processes.
var Members = []string{"n1", "n2", "n3"}

// Options describe one run of the lab.
type Options struct {
	Consul labproc.Source // "" means the first of [labproc.Sources] that is available
	Images []string       // Consul's Docker images, in order of preference
}

// Programs is the directory of the lab's two programs.
type Programs string

// Build compiles the programs from the workshop at root. The overlay file may be "".
func (p Programs) Build(ctx context.Context, root, overlay string) error {
	return labproc.Build(ctx, root, overlay, string(p), "./cmd/workshop/internal/wholelab/director", "./chapters/chapter4/wholenode")
}

// Start starts the director. It reports the record so far after each of the [Scenes], up to the first that doesn't pass.
func (p Programs) Start(ctx context.Context, o Options) (*labproc.Judge[Record], error) {
	return labproc.Start[Record](ctx, filepath.Join(string(p), "director"), o)
}
