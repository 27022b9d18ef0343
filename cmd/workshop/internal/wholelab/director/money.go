package main

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
)

// playMoney plays the scene of Wallet in the parts lab: a scenario for each of its rounds, all at once. It returns the record
// that says most, with the results of all three.
func playMoney(ctx context.Context, consul string, scene wholelab.PartScene) (wholelab.Record, error) {
	scenarios := []wallet.Scenario{wallet.Kill, wallet.LostReply, wallet.LateWrite}
	records := make([]wholelab.Record, len(scenarios))
	errs := make([]error, len(scenarios))
	var playing sync.WaitGroup
	for i, scenario := range scenarios {
		s := script{kinds: onlyWallets, play: func(d *driver) { playScenario(d, scenario) }}
		playing.Go(func() {
			records[i], errs[i] = playUntilJudged(ctx, consul, scene, s, fmt.Sprint(scene.Part, "/", scenario))
		})
	}
	playing.Wait()
	if err := errors.Join(errs...); err != nil {
		return wholelab.Record{}, err
	}

	worst := labproc.Worst(records, func(r wholelab.Record) labproc.Outcome { return wholelab.JudgePart(scene.Part, r).Outcome })
	worst.Audits = nil
	for _, r := range records {
		worst.Audits = append(worst.Audits, r.Audits...)
	}
	return worst, nil
}

// playScenario plays a scenario of the wallet lab on a host and its successor, and adds the result to the record.
func playScenario(d *driver, scenario wallet.Scenario) {
	c := newClient(d, n1, n2)
	c.site = partsSite{c}
	c.suspects = "_wallet/" // the other parts have reason to wait during a takeover

	result := c.judge(scenario, moneyScenarios[scenario])
	d.record.Audits = []wallet.Result{result}
	if result.Unjudged != "" && d.record.Trouble == "" {
		d.record.Trouble = fmt.Sprintf("In %s, %s.", scenario, result.Unjudged)
	}
	if d.err != nil && d.ctx.Err() == nil {
		d.err = errCutShort // the record has the reason
	}
}

// A partsSite is a cluster of the parts lab, whose members pass each deposit on to the wallet's host.
type partsSite struct{ *client }

func (s partsSite) open()             { s.launch(s.members...) }
func (s partsSite) remove(old string) { s.drop(s.members[0], old, len(s.members)) }
func (s partsSite) readBack()         {}
