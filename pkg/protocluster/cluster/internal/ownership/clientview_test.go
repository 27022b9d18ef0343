package ownership

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/watchable"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// A dyingStore returns its record once, and is down from then on.
type dyingStore struct {
	membership.Store

	record []byte
}

func (d *dyingStore) Read(context.Context) (membership.Record, error) {
	if d.record == nil {
		return membership.Record{}, errors.New("down")
	}
	defer func() { d.record = nil }()
	return membership.Record{Data: d.record}, nil
}

func (*dyingStore) Wait(context.Context, membership.Record) error { return nil }

func TestClient_AdoptsOnlyALaterViewOfItsOwnCluster(t *testing.T) {
	view := func(cluster string, epoch uint64) []byte {
		v := sealedview.View{Cluster: cluster, Epoch: epoch, Seal: "seal", Nonce: "nonce", Mode: sealedview.Council}
		data, err := v.Encode()
		require.NoError(t, err)
		return data
	}
	for _, row := range []struct {
		name   string
		answer any // of the only member; nil means none
		epochs []uint64
		silent bool
	}{
		{name: "a later view", answer: &clusterpb.ContractReply{View: view("ours", 6)}, epochs: []uint64{5, 6}},
		{name: "the same epoch", answer: &clusterpb.ContractReply{View: view("ours", 5)}, epochs: []uint64{5}},
		{name: "an earlier view", answer: &clusterpb.ContractReply{View: view("ours", 4)}, epochs: []uint64{5}},
		{name: "another cluster", answer: &clusterpb.ContractReply{View: view("theirs", 6)}, epochs: []uint64{5}},
		{name: "no later view", answer: &clusterpb.ContractReply{}, epochs: []uint64{5}},
		{name: "a rejection", answer: &actor.RejectedError{Reason: actor.ErrPermanent}, epochs: []uint64{5}, silent: true},
		{name: "no answer", epochs: []uint64{5}, silent: true},
	} {
		t.Run(row.name, func(t *testing.T) {
			store := &dyingStore{record: view("ours", 5)}
			synctest.Test(t, func(t *testing.T) {
				system := actor.NewSystem()
				defer system.Shutdown(t.Context())
				_, err := system.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
					if _, asked := ctx.Message().(*clusterpb.ContractRequest); asked && row.answer != nil {
						ctx.Respond(row.answer)
					}
				}), roster.EndpointName)
				require.NoError(t, err)
				known := &roster.View{Members: []roster.Member{{Address: system.Address()}}}
				s := &LeasedMembership{Config: &Config{System: system, Roster: roster.New(true, watchable.New(known), nil, nil)}}

				var epochs []uint64
				ctx, cancel := context.WithCancel(t.Context())
				var watching sync.WaitGroup
				watching.Go(func() {
					seen := func(v *sealedview.View) { epochs = append(epochs, v.Epoch) }
					membership.Watch(ctx, store, slog.New(slog.DiscardHandler), seen, s.askForView)
				})
				<-time.After(viewTimeout + 100*time.Millisecond)
				assert.Equal(t, row.silent, s.membersSilent.Load(), "the members count as unreachable")
				cancel()
				watching.Wait()
				assert.Equal(t, row.epochs, epochs, "the epochs of the adopted views")
			})
		})
	}
}
