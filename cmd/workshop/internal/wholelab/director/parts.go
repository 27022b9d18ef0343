package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/wholewire"
)

// attempts is how often a scene is played while it can't be judged.
const attempts = 3

// playParts plays all scenes at once, and reports their records in order.
func playParts(ctx context.Context, consul string, scenes []wholelab.PartScene, output *json.Encoder) error {
	var playing sync.WaitGroup
	defer playing.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	records := make([]chan wholelab.Record, len(scenes))
	for i, scene := range scenes {
		records[i] = make(chan wholelab.Record, 1)
		playing.Go(func() {
			if record, err := playPart(ctx, consul, scene); err != nil {
				cancel(err)
			} else {
				records[i] <- record
			}
		})
	}

	for _, next := range records {
		select {
		case record := <-next:
			if err := output.Encode(record); err != nil {
				return err
			}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

func playPart(ctx context.Context, consul string, scene wholelab.PartScene) (wholelab.Record, error) {
	if scene.Part == wholelab.Wallet {
		return playMoney(ctx, consul, scene)
	}
	return playUntilJudged(ctx, consul, scene, scripts[scene.Part], string(scene.Part))
}

// playUntilJudged plays a script for a scene, on clusters whose names begin with the given one.
func playUntilJudged(ctx context.Context, consul string, scene wholelab.PartScene, s script, name string,
) (record wholelab.Record, err error) {
	for attempt := range attempts {
		record, err = playOnce(ctx, consul, s.command(scene.Programs, fmt.Sprint(name, "/", attempt)), s.play)
		if err != nil || wholelab.JudgePart(scene.Part, record).Outcome != labproc.Unjudged {
			break
		}
	}
	return record, err
}

// playOnce plays a script on a new cluster. It returns an error only if the lab itself has failed.
func playOnce(ctx context.Context, consul string, members command, play func(*driver)) (wholelab.Record, error) {
	c, err := newCluster(ctx, consul, members, partsPlace)
	if err != nil {
		return wholelab.Record{}, err
	}
	defer c.close()

	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() { reportStalls(ctx, c.receive) })
	defer watching.Wait()
	defer cancel()

	d := &driver{cluster: c, ctx: ctx}
	d.begin(wholelab.Join, "")
	play(d)
	d.inspect()
	if errors.Is(d.err, errCutShort) {
		d.err = nil
	}
	return c.record, d.err
}

// command returns the command of the script's members, in the cluster with the given name.
func (s script) command(programs wholelab.Programs, cluster string) command {
	return func(member, address string) []string {
		setup := s.setup
		setup.Cluster = cluster
		setup.Kinds = s.kinds[slices.Index(wholelab.Members, member)]
		return []string{programs.Path("wholenode"), "-listen", address, "-scene", encode(setup)}
	}
}

// reportStalls reports the time that the director loses, as a member does. A command that comes late can change what correct code does.
func reportStalls(ctx context.Context, report func(wholewire.Event)) {
	for {
		due := time.Now().Round(0).Add(pollInterval / 2) // the monotonic clock would hide a laptop's sleep
		select {
		case <-time.After(pollInterval / 2):
		case <-ctx.Done():
			return
		}
		if now := time.Now().Round(0); now.Sub(due).Abs() >= pollInterval {
			report(wholewire.Event{Kind: wholewire.Stalled, Member: wholelab.Director, At: now, Length: now.Sub(due).Abs()})
		}
	}
}
