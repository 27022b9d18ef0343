package accounting_test

import (
	"context"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

type (
	number = wrapperspb.Int64Value // the index of a job, or a command
	text   = wrapperspb.StringValue
	Ledger struct{ Jobs []int64 }
	Added  struct{ Job int64 }
)

// The commands.
const (
	read = -1 - iota
	crash
	quit
	unstash
)

// awaits stands for the reply of a job that has yet to wait without blocking.
var awaits = new(text)

// handle runs a job or a command on a target, and returns the reply, which may be nil.
func (w *world) handle(ctx actor.Context, n int64) *text {
	switch n {
	case read:
		return wrapperspb.String(strings.Trim(fmt.Sprint(state.Of[Ledger](ctx).Jobs), "[]"))
	case crash:
		panic("as commanded")
	case quit:
		ctx.Stop(ctx.Self())
		return nil
	case unstash:
		ctx.UnstashAll()
		return nil
	}
	j := w.jobs[n]
	if strings.HasSuffix(j.way, "stash") && !j.stashed.Swap(true) {
		ctx.Stash()
		if strings.Contains(j.way, "ack") {
			return wrapperspb.String("queued")
		}
		return nil
	}
	j.runs.Add(1)
	if strings.HasSuffix(j.way, "await") {
		return awaits
	}
	_, _ = ctx.System().NewFuture(w.work).Wait(context.WithoutCancel(ctx))
	return w.finish(ctx, n)
}

func (w *world) wait(ctx context.Context) (int, error) {
	select {
	case <-time.After(4 * w.work):
		return 0, nil
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

func (w *world) finish(ctx actor.Context, n int64) *text {
	j := w.jobs[n]
	j.done.Add(1)
	if j.kind == "journaled" {
		state.Raise(ctx, &Added{n})
	} else if j.stateful() {
		l := state.Of[Ledger](ctx)
		l.Jobs = append(l.Jobs, n)
	}
	return wrapperspb.String("done")
}

func (w *world) typedTarget(_ struct{}, ctx grain.Context, n *number) (*text, error) {
	switch reply := w.handle(ctx.Context, n.GetValue()); {
	case reply == awaits:
		return grain.Await(ctx, w.wait, func(int, error) (*text, error) { return w.finish(ctx.Context, n.GetValue()), nil })
	case reply != nil || n.GetValue() < 0:
		return reply, nil
	}
	return nil, grain.ErrLater
}

func (w *world) plainTarget(ctx actor.Context, n int64) {
	respond := func(reply *text) {
		if reply != nil && ctx.Sender() != nil {
			ctx.Respond(reply)
		}
	}
	if reply := w.handle(ctx, n); reply == awaits {
		actor.Reenter(ctx, w.wait, func(int, error) { respond(w.finish(ctx, n)) })
	} else {
		respond(reply)
	}
}

func (w *world) front(ctx actor.Context, n int64) {
	if strings.Contains(w.jobs[n].way, "ack") && ctx.Sender() != nil {
		ctx.Respond(wrapperspb.String("queued"))
	}
	w.jobs[n].forwarded.Store(new(time.Now()))
	ctx.Forward(w.jobs[n].pid)
}

func (w *world) poster(ctx actor.Context, n int64) {
	to := w.jobs[n].id()
	if w.jobs[n].front() != "" {
		to.Kind = "front-durable"
	}
	state.Post(ctx, to, wrapperspb.Int64(n))
	ctx.Respond(wrapperspb.String("posted"))
}

func onNumber(handle func(actor.Context, int64)) *actor.Props {
	return actor.PropsFromFunc(func(ctx actor.Context) {
		if n, ok := ctx.Message().(*number); ok {
			handle(ctx, n.GetValue())
		}
	})
}

// kinds returns the targets' kinds, and those that pass jobs to them.
func (w *world) kinds(store state.Store) []cluster.Kind {
	var limits []cluster.KindOption
	if w.event == "evict" {
		limits = append(limits, cluster.WithMaxActive(len(w.targets)/len(kinds)/4+1))
	}
	durable := state.Durable(store, state.Type[Ledger]{})
	journal := state.Journal[Ledger, Added]{Apply: func(l *Ledger, e *Added) { l.Jobs = append(l.Jobs, e.Job) }}
	options := map[string][]cluster.KindOption{
		"eventual":         {cluster.Eventual()},
		"keep":             {state.Keep(store, state.Type[Ledger]{})},
		"durable":          {durable},
		"durable-eventual": {durable, cluster.Eventual()},
		"typed-durable":    {durable},
		"batched":          {durable, state.BatchCommits()},
		"journaled":        {state.Durable(store, journal)},
	}
	all := []cluster.Kind{
		pubsub.Kind(),
		cluster.NewKind("poster", onNumber(w.poster), durable),
		cluster.NewKind("front-strict", onNumber(w.front), limits...),
		cluster.NewKind("front-durable", onNumber(w.front), append([]cluster.KindOption{durable}, limits...)...),
	}
	for _, name := range kinds {
		opts := append(options[name], limits...)
		if !strings.HasPrefix(name, "typed") {
			all = append(all, cluster.NewKind(name, onNumber(w.plainTarget), opts...))
			continue
		}
		opts = append([]cluster.KindOption{func(k *cluster.Kind) { k.Name = name }}, opts...)
		all = append(all, grain.NewKind(bankpb.NewAccountKind(nil).Service, func() struct{} { return struct{}{} },
			grain.Handlers[struct{}]{"Do": grain.Unary(w.typedTarget)}, opts...))
	}
	return all
}
