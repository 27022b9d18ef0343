package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/internal/checker"
	"github.com/protocluster/workshop/cmd/internal/gen/userpb"
	"github.com/protocluster/workshop/cmd/internal/ledger"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
)

const (
	loadInterval   = time.Second            // mean delay between requests to one user, with ±50% jitter
	loadRetryDelay = 100 * time.Millisecond // delay before a retry
	loadTimeout    = time.Second            // request timeout
)

// load generates requests and reports their results to the checker. It runs one goroutine
// per user, which alternates between visiting the user and recording the next number.
type load struct {
	node      *cluster.Cluster
	ledger    *ledger.Ledger
	checker   *checker.Checker
	outageLog *outageLog
}

// run sends requests to the users 1 to n until ctx is done, and waits for the requests in
// flight.
func (l *load) run(ctx context.Context, n int) {
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() { l.runUser(ctx, fmt.Sprint(i+1)) })
	}
	wg.Wait()
}

// runUser sends requests to one user, with random delays that spread the load evenly.
func (l *load) runUser(ctx context.Context, user string) {
	next := time.NewTimer(rand.N(loadInterval))
	defer next.Stop()
	acknowledged := int64(0)
	for turn := 0; ; turn++ {
		select {
		case <-ctx.Done():
			return
		case <-next.C:
		}
		pause := loadInterval/2 + rand.N(loadInterval)
		number, err := l.once(ctx, user, acknowledged, turn%2 == 1)
		if acknowledged = number; err != nil {
			pause, turn = loadRetryDelay, turn-1 // retry the same request
		}
		next.Reset(pause)
	}
}

// once makes one request and returns the highest number acknowledged so far.
func (l *load) once(ctx context.Context, user string, acknowledged int64, write bool) (int64, error) {
	callCtx, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()
	client := userpb.NewUserGrainClient(l.node, user, grain.OfKind("user"))
	sent := time.Now()
	var reply *userpb.Visited
	var err error
	if write {
		reply, err = client.Record(callCtx, &userpb.Record{Number: acknowledged + 1})
	} else {
		reply, err = client.Visit(callCtx, &userpb.Visit{})
	}
	if ctx.Err() != nil {
		return acknowledged, ctx.Err()
	}
	if err != nil {
		l.checker.Failed(user, sent, outcome(err))
		l.outageLog.failed(user, sent, err)
		return acknowledged, err
	}
	l.outageLog.answered(user)
	l.checker.Answered(sent, l.accept(user, reply), write)
	return max(acknowledged, reply.GetRecorded()), nil
}

// accept converts a user's reply for the checker, and introduces the user to the ledger if necessary.
func (l *load) accept(user string, reply *userpb.Visited) checker.Answer {
	claim := ledger.Claim{
		User: user, Member: reply.GetMember(), Activation: reply.GetActivation(),
		Epoch: reply.GetToken().GetEpoch(), Counter: reply.GetToken().GetCounter(),
	}
	l.ledger.Resume(claim, reply.GetRecorded())
	answer := checker.Answer{Claim: claim, Recorded: reply.GetRecorded()}
	if reply.GetKept() {
		answer.Visits = reply.GetVisits()
	}
	return answer
}

// outcome classifies the error of a failed request.
func outcome(err error) checker.Outcome {
	switch {
	case errors.Is(err, actor.ErrUnknownOutcome):
		return checker.Unknown
	case errors.Is(err, actor.ErrNotDelivered):
		return checker.NotExecuted
	}
	return checker.Refused
}
