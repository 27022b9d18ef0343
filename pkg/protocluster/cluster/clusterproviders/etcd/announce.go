package etcd

import (
	"context"
	"errors"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/keepalive"
)

// ttl is the TTL of a join request's lease.
const ttl = 4 * keepalive.Interval

// An announcement is a join request, stored as a key that etcd deletes when its lease
// expires. That happens ttl after the last renewal, or later if etcd's leader changes.
type announcement struct {
	store *store
	key   string
	data  []byte
	lease int64 // 0 until granted
}

// Announce implements [cluster.Store]. It starts a goroutine that runs until Withdraw or
// Close.
func (s *store) Announce(ctx context.Context, id string, data []byte) error {
	return s.announced.Set(ctx, &announcement{store: s, key: s.joiner(id), data: data})
}

// Withdraw implements [cluster.Store].
func (s *store) Withdraw(ctx context.Context) error { return s.announced.Clear(ctx) }

// Delete revokes the lease, which deletes the key.
func (a *announcement) Delete(ctx context.Context) error {
	if a.lease == 0 {
		return nil
	}
	_, err := a.store.leases.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: a.lease})
	if err = clientv3.ContextError(ctx, err); err != nil && !errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return a.store.failed("withdraw "+a.key, err)
	}
	return nil
}

// Create creates a lease and writes the key.
func (a *announcement) Create(ctx context.Context) error {
	lease, err := a.store.leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: int64(ttl / time.Second)})
	if err == nil && lease.GetID() == 0 {
		err = errUnexpectedResponse
	}
	if err != nil {
		return a.store.failed("create a lease for "+a.key, clientv3.ContextError(ctx, err))
	}
	a.lease = lease.GetID()
	return a.put(ctx)
}

// put writes the key, unless it already exists with this lease.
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

// Renew renews the lease, replacing it if it has expired, and restores the key if it was
// deleted.
func (a *announcement) Renew(ctx context.Context) error {
	var left *pb.LeaseKeepAliveResponse
	err := a.store.call(ctx, func(ctx context.Context) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel() // closes the stream
		stream, err := a.store.leases.LeaseKeepAlive(ctx)
		if err != nil {
			return err
		}
		_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: a.lease}) // Recv returns any error
		left, err = stream.Recv()
		return err
	})
	if err != nil {
		return a.store.failed("renew the lease for "+a.key, clientv3.ContextError(ctx, err))
	}
	if left.GetTTL() <= 0 {
		return a.Create(ctx)
	}
	return a.put(ctx)
}
