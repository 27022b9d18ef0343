package main

import (
	"slices"

	"example.com/chargers/chargerpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// atOnce is the number of chargers that a rollout changes at a time.
const atOnce = 3

// Progress is the stored state of a rollout.
type Progress struct {
	Amps         int32 // zero until it starts
	Version      int64
	Waiting      []string // the chargers to which nothing has been posted yet
	Acknowledged int32
	Unconfirmed  []string
}

type rollout struct{}

func (rollout) Start(ctx grain.Context, r *chargerpb.Plan) (*emptypb.Empty, error) {
	p := state.Of[Progress](ctx)
	hasBadName := slices.ContainsFunc(r.GetChargers(), func(name string) bool { return !validName.MatchString(name) })
	if p.Amps != 0 || !isValid(r.GetLimit()) || hasBadName {
		return nil, status.Error(codes.InvalidArgument, "give a new rollout positive amps, a positive version and valid names of chargers")
	}
	*p = Progress{Amps: r.GetLimit().GetAmps(), Version: r.GetLimit().GetVersion(), Waiting: r.GetChargers()}
	return nil, postNext(ctx, atOnce)
}

func postNext(ctx grain.Context, n int) error {
	p := state.Of[Progress](ctx)
	step := &chargerpb.Step{Rollout: ctx.Identity().Identity, Limit: &chargerpb.Limit{Amps: p.Amps, Version: p.Version}}
	for range min(n, len(p.Waiting)) {
		next := chargerpb.NewChargerGrainClient(ctx.Cluster(), p.Waiting[0])
		if err := next.PostApply(ctx, step); err != nil {
			return err
		}
		p.Waiting = p.Waiting[1:]
	}
	return nil
}

func (c *charger) Apply(ctx grain.Context, r *chargerpb.Step) (*emptypb.Empty, error) {
	return c.send(ctx, r.GetLimit(), func(acked bool) error {
		result := &chargerpb.Result{Charger: ctx.Identity().Identity, Acknowledged: acked}
		return chargerpb.NewRolloutGrainClient(ctx.Cluster(), r.GetRollout()).PostApplied(ctx, result)
	})
}

func (rollout) Applied(ctx grain.Context, r *chargerpb.Result) (*emptypb.Empty, error) {
	if p := state.Of[Progress](ctx); r.GetAcknowledged() {
		p.Acknowledged++
	} else {
		p.Unconfirmed = append(p.Unconfirmed, r.GetCharger())
	}
	return nil, postNext(ctx, 1)
}

func (rollout) Cancel(ctx grain.Context, _ *emptypb.Empty) (*emptypb.Empty, error) {
	state.Of[Progress](ctx).Waiting = nil
	return nil, nil
}

func (rollout) Status(ctx grain.Context, _ *emptypb.Empty) (*chargerpb.RolloutStatus, error) {
	p := state.Of[Progress](ctx)
	return &chargerpb.RolloutStatus{Acknowledged: p.Acknowledged, Unconfirmed: slices.Clone(p.Unconfirmed)}, nil
}
