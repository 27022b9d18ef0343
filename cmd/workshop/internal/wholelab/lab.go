// Package wholelab runs the three labs whose scenes the program in director plays.
// Each of its steps waits for what the members report, so a slow machine only takes longer.
//
// The lab of Whole cluster kills, restarts and pauses the host of user/123. [Judge] turns the reports into a verdict, and
// [Chart] into a picture. Read verdict.go first.
//
// The parts lab plays a scene for each [Part], on a cluster of its own. A [Cast] chooses the code, and [JudgePart] turns the
// reports into a line. Read parts.go first. That lab ends with the live cluster, in which the learner chooses each [Action],
// and a [Board] shows what happens.
//
// The wallet lab has members of its own. Package wallet defines its scenarios and results.
package wholelab

import (
	"context"
	"path/filepath"

	"github.com/protocluster/workshop/cmd/workshop/internal/gobuild"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
)

// Exercise is the ID of Whole cluster.
const Exercise = "4.19"

// The packages of the programs.
const (
	director   = "./cmd/workshop/internal/wholelab/director"
	node       = "./chapters/chapter4/wholenode"
	walletNode = "./cmd/workshop/internal/wallet/member"
)

// Director stands for a member's name in the stalls that the director reports of itself.
const Director = "the lab"

// Members lists the names of the three processes.
var Members = []string{"n1", "n2", "n3"}

// Options describe one run of the lab.
type Options struct {
	Consul     labproc.Source  // "" means the first of [labproc.Sources] that is available
	Images     []string        // Consul's Docker images, in order of preference
	PartScenes []PartScene     // the scenes of the parts lab, or nil for those of Whole cluster
	Live       Programs        // the members of the live cluster; only [Programs.StartLive] uses it
	Wallet     *wallet.Options // only [Programs.StartWallet] uses it
}

// Programs is the directory of a lab's programs.
type Programs string

// Build compiles the lab of Whole cluster from the workshop at root. The overlay file may be "".
func (p Programs) Build(ctx context.Context, n gobuild.Notifier, root, overlay string) error {
	return labproc.Build(ctx, n, root, overlay, string(p), director, node)
}

// BuildDirector compiles only the director, which contains none of the learner's code.
func (p Programs) BuildDirector(ctx context.Context, n gobuild.Notifier, root string) error {
	return labproc.Build(ctx, n, root, "", string(p), director)
}

// BuildParts compiles only wholenode, with the member that is made of the parts.
func (p Programs) BuildParts(ctx context.Context, n gobuild.Notifier, root, overlay string) error {
	return labproc.Build(ctx, n, root, overlay, string(p), "-tags=parts", node)
}

// BuildWallet compiles the wallet lab.
func (p Programs) BuildWallet(ctx context.Context, n gobuild.Notifier, root, overlay string) error {
	return labproc.Build(ctx, n, root, overlay, string(p), director, walletNode)
}

// Start starts the director. It reports the record so far after each of the [Scenes], up to the first that doesn't pass.
// In the parts lab, it reports the record of each of o.PartScenes instead, in that order.
func (p Programs) Start(ctx context.Context, o Options) (*labproc.Judge[Record], error) {
	return labproc.Start[Record](ctx, p.Path("director"), o)
}

// StartLive starts the director with the live cluster of o.Live. It takes an [Action] as a command, and reports a [Board]
// several times a second until it is closed.
func (p Programs) StartLive(ctx context.Context, o Options) (*labproc.Judge[Board], error) {
	return labproc.Start[Board](ctx, p.Path("director"), o)
}

// StartWallet starts the director with the wallet lab. Its only report has the results, in the order of o.Scenarios.
func (p Programs) StartWallet(ctx context.Context, o wallet.Options) (*labproc.Judge[[]wallet.Result], error) {
	return labproc.Start[[]wallet.Result](ctx, p.Path("director"), Options{Consul: o.Consul, Images: o.Images, Wallet: &o})
}

// Path returns the path of the named program.
func (p Programs) Path(name string) string { return filepath.Join(string(p), name) }
