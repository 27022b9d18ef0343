// Command director starts Consul, and plays the parts lab, its live cluster, the wallet lab or the lab of Whole cluster.
// It contains none of the learner's code. Package labproc describes its input and output.
//
// A cluster (cluster.go) runs the members and records their events. A driver (driver.go) has the steps of a script, and
// a client (client.go) adds Ada's requests to them.
package main

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"

	"github.com/protocluster/workshop/cmd/workshop/internal/labconsul"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
)

func main() { labproc.MainWithCommands(run) }

func run(ctx context.Context, o wholelab.Options, actions <-chan wholelab.Action, output *json.Encoder) error {
	return labconsul.Serve(ctx, o.Consul, o.Images, output, func(ctx context.Context, consul *labconsul.Consul) error {
		self, err := os.Executable()
		if err != nil {
			return err
		}
		besideSelf := wholelab.Programs(filepath.Dir(self))

		switch {
		case o.Live != "":
			return playLive(ctx, consul.Address, o.Live, actions, output)
		case o.PartScenes != nil:
			return playParts(ctx, consul.Address, o.PartScenes, output)
		case o.Wallet != nil:
			return playWallet(ctx, consul, besideSelf, *o.Wallet, output)
		}
		return playWhole(ctx, consul.Address, besideSelf, output)
	})
}

func playWhole(ctx context.Context, consul string, programs wholelab.Programs, output *json.Encoder) error {
	command := func(_, address string) []string {
		return []string{programs.Path("wholenode"), "-listen", address, "123"}
	}
	c, err := newCluster(ctx, consul, command, wholePlace)
	if err != nil {
		return err
	}
	defer c.close()

	for _, scene := range wholelab.Scenes {
		if err := c.play(ctx, scene); err != nil {
			return err
		}
		if err := output.Encode(c.record); err != nil {
			return err
		}
		if !wholelab.Judge(c.record).Outcome.Passes() {
			break
		}
	}
	return nil
}
