package etcd

import (
	"context"
	"errors"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/protocluster/workshop/pkg/protocluster/internal/upkeep"
)

// ttl is how long etcd believes in a node that it does not hear of.
const ttl = 4 * upkeep.Beat

// announcement is a key that etcd deletes with its lease, and that is when nobody has
// renewed it for the ttl, or longer if its leader changes meanwhile.
type announcement struct {
	store  *store
	key    string
	data   []byte
	lease  int64 // 0 before there is one; the keeper's while that runs
	keeper *upkeep.Keeper
}

// Announce implements cluster.Store. It starts a goroutine, which Withdraw ends.
func (s *store) Announce(ctx context.Context, id string, data []byte) error {
	if err := s.turn.Take(ctx); err != nil {
		return s.failed("wait for another call", err)
	}
	defer s.turn.Pass()
	if err := s.withdraw(ctx); err != nil {
		return err
	}
	a := &announcement{store: s, key: s.joiner(id), data: data}
	s.announced = a
	if err := a.make(ctx); err != nil {
		return err
	}
	s.announcing.Works()
	a.keeper = upkeep.Keep(ctx, s.announcing, a.renew)
	return nil
}

// Withdraw implements cluster.Store.
func (s *store) Withdraw(ctx context.Context) error {
	if err := s.turn.Take(ctx); err != nil {
		return s.failed("wait for another call", err)
	}
	defer s.turn.Pass()
	return s.withdraw(ctx)
}

// withdraw ends the lease, which deletes the key.
func (s *store) withdraw(ctx context.Context) error {
	a := s.announced
	if a == nil {
		return nil
	}
	a.keeper.Stop()
	if a.lease != 0 {
		_, err := s.leases.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: a.lease})
		if err = clientv3.ContextError(ctx, err); err != nil && !errors.Is(err, rpctypes.ErrLeaseNotFound) {
			return s.failed("withdraw "+a.key, err)
		}
	}
	s.announced = nil
	s.announcing.Over()
	return nil
}

// make begins a lease and writes the key.
func (a *announcement) make(ctx context.Context) error {
	lease, err := a.store.leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: int64(ttl / time.Second)})
	if err == nil && lease.GetID() == 0 {
		err = errForeign
	}
	if err != nil {
		return a.store.failed("begin a lease for "+a.key, clientv3.ContextError(ctx, err))
	}
	a.lease = lease.GetID()
	return a.put(ctx)
}

// put writes the key unless it is there, with this lease.
func (a *announcement) put(ctx context.Context) error {
	_, err := a.store.keys.Txn(ctx).
		If(clientv3.Compare(clientv3.LeaseValue(a.key), "=", clientv3.LeaseID(a.lease))).
		Else(clientv3.OpPut(a.key, string(a.data), clientv3.WithLease(clientv3.LeaseID(a.lease)))).
		Commit()
	if err != nil {
		return a.store.failed("write "+a.key, err)
	}
	return nil
}

// renew keeps the lease, or makes another if that is lost, and puts the key back if
// somebody deleted it.
func (a *announcement) renew(ctx context.Context) error {
	var left *pb.LeaseKeepAliveResponse
	err := a.store.call(ctx, func(ctx context.Context) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel() // ends the stream
		stream, err := a.store.leases.LeaseKeepAlive(ctx)
		if err != nil {
			return err
		}
		_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: a.lease}) // Recv returns any error
		left, err = stream.Recv()
		return err
	})
	if err != nil {
		return a.store.failed("renew the lease of "+a.key, clientv3.ContextError(ctx, err))
	}
	if left.GetTTL() <= 0 {
		return a.make(ctx)
	}
	return a.put(ctx)
}
