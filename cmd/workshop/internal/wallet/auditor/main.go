// Command auditor starts Consul, and plays and judges the scenarios of the wallet lab. It contains none of
// the learner's code. Package labproc describes its input and output.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/labconsul"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
)

// exitTimeout is how long Consul may take to exit after its requests have begun to fail.
const exitTimeout = 2 * time.Second

func main() { labproc.Main(run) }

func run(ctx context.Context, o wallet.Options, output *json.Encoder) error {
	return labconsul.Serve(ctx, o.Consul, o.Images, output, func(ctx context.Context, consul *labconsul.Consul) error {
		return playScenarios(ctx, consul, o, output)
	})
}

func playScenarios(ctx context.Context, server *labconsul.Consul, o wallet.Options, output *json.Encoder) error {
	// A member of exercise 4.17 can't rejoin safely, so each scenario has a cluster of its own.
	results := make([]wallet.Result, len(o.Scenarios))
	errs := make([]error, len(o.Scenarios))
	var playing sync.WaitGroup
	for i, scenario := range o.Scenarios {
		c := newCluster(server, scenario, o)
		defer c.close()
		playing.Go(func() { results[i], errs[i] = play(ctx, c) })
	}
	playing.Wait()
	if slices.ContainsFunc(results, func(r wallet.Result) bool { return r.Unjudged != "" }) {
		select { // if Consul is exiting, its requests fail before Watch can report that
		case <-ctx.Done():
		case <-time.After(exitTimeout):
		}
	}
	if err := errors.Join(append(errs, context.Cause(ctx))...); err != nil {
		return err
	}
	if err := output.Encode(results); err != nil {
		return err
	}
	<-ctx.Done() // the learner may want to look at the sessions and keys
	return nil
}
