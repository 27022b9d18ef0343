// Command director starts Consul, and plays the scenes of Whole cluster's lab or of the parts lab, or runs the live cluster.
// It contains none of the learner's code. Package labproc describes its input and output.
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
		if o.Live != "" {
			return playLive(ctx, consul.Address, o.Live, actions, output)
		}
		if o.PartScenes != nil {
			return playParts(ctx, consul.Address, o.PartScenes, output)
		}
		return playWhole(ctx, consul.Address, output)
	})
}

func playWhole(ctx context.Context, consul string, output *json.Encoder) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	besideSelf := func(string) (wholelab.Programs, []string) {
		return wholelab.Programs(filepath.Dir(self)), []string{"123"}
	}
	c, err := newCluster(ctx, consul, besideSelf, wholePlace)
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
