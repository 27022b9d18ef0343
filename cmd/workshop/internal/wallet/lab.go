package wallet

import (
	"context"
	"path/filepath"

	"github.com/protocluster/workshop/cmd/workshop/internal/gobuild"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

// Programs is the directory of the lab's two programs.
type Programs string

// Build compiles the programs from the workshop at root. The overlay file may be "".
func (p Programs) Build(ctx context.Context, n gobuild.Notifier, root, overlay string) error {
	const source = "./cmd/workshop/internal/wallet/"
	return labproc.Build(ctx, n, root, overlay, string(p), source+"auditor", source+"member")
}

// Start starts the auditor. Its only report has the results, in the order of [Options.Scenarios].
func (p Programs) Start(ctx context.Context, o Options) (*labproc.Judge[[]Result], error) {
	return labproc.Start[[]Result](ctx, filepath.Join(string(p), "auditor"), o)
}
