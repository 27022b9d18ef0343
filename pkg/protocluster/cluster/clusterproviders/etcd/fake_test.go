package etcd_test

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A fake is an in-memory etcd server that supports the requests this package makes and
// can inject faults. Create it inside the bubble that uses it. The same tests run against
// a real server, which keeps the fake accurate.
type fake struct {
	pb.UnimplementedKVServer
	pb.UnimplementedWatchServer
	pb.UnimplementedLeaseServer
	pb.UnimplementedAuthServer

	stop func() // stops the server before the test ends

	mu                sync.Mutex
	revision          int64
	keys              map[string]*mvccpb.KeyValue
	history           []*mvccpb.Event
	leases            map[int64]*time.Timer
	grants            int64
	passwords, rights map[string]string // by user; nil if authentication is disabled
	losing            bool              // lose the response to the next write
	requests          []string
	changed           chan struct{} // closed on the next change
}

// serve starts a fake at example.com:2379 on network.
func serve(t testing.TB, network *testkit.Network, options ...grpc.ServerOption) *fake {
	t.Helper()
	return serveAt(t, network, "example.com", options...)
}

func serveAt(t testing.TB, network *testkit.Network, host string, options ...grpc.ServerOption) *fake {
	t.Helper()
	f := &fake{changed: make(chan struct{})}
	f.reset()
	listener, err := network.Host(host).Listen(t.Context(), ":2379")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer(append(options, grpc.MaxRecvMsgSize(4<<20),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second}))...)
	pb.RegisterKVServer(server, f)
	pb.RegisterWatchServer(server, f)
	pb.RegisterLeaseServer(server, f)
	pb.RegisterAuthServer(server, f)
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = server.Serve(listener) // returns when the server is stopped
	}()
	f.stop = func() {
		server.Stop()
		f.reset()
		<-done
	}
	t.Cleanup(f.stop)
	return f
}

// reset discards all data and restarts the revision counter.
func (f *fake) reset() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, expiry := range f.leases {
		expiry.Stop()
	}
	f.revision, f.keys, f.history, f.leases = 1, map[string]*mvccpb.KeyValue{}, nil, map[int64]*time.Timer{}
	f.wake()
}

// permit sets a user's password and permission, "read" or "readwrite". The first call
// enables authentication.
func (f *fake) permit(user, password, rights string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.passwords == nil {
		f.passwords, f.rights = map[string]string{}, map[string]string{}
	}
	f.passwords[user], f.rights[user] = password, rights
}

// overwrite writes a key directly, or deletes it if data is nil.
func (f *fake) overwrite(key string, data []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if data == nil {
		f.remove(func(kv *mvccpb.KeyValue) bool { return string(kv.Key) == key })
		return
	}
	f.put(&pb.PutRequest{Key: []byte(key), Value: data})
}

// loseAnswer makes the next write take effect but return an error.
func (f *fake) loseAnswer() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.losing = true
}

// asked returns the number of requests of the given kind.
func (f *fake) asked(kind string) (n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, r := range f.requests {
		if r == kind {
			n++
		}
	}
	return n
}

// enter records a request and checks its permission. f.mu must be held.
func (f *fake) enter(ctx context.Context, kind, right string) error {
	f.requests = append(f.requests, kind)
	if f.passwords == nil {
		return nil
	}
	given, _ := metadata.FromIncomingContext(ctx)
	token := strings.Join(given.Get(rpctypes.TokenFieldNameGRPC), "")
	user, _, _ := strings.Cut(token, ":")
	switch {
	case token == "":
		return rpctypes.ErrGRPCUserEmpty
	case token != user+":"+f.passwords[user]:
		return rpctypes.ErrGRPCInvalidAuthToken
	case !strings.HasPrefix(f.rights[user], right):
		return rpctypes.ErrGRPCPermissionDenied
	}
	return nil
}

func (f *fake) header() *pb.ResponseHeader { return &pb.ResponseHeader{Revision: f.revision} }

func (f *fake) wake() {
	close(f.changed)
	f.changed = make(chan struct{})
}

func (f *fake) Authenticate(ctx context.Context, r *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch password, known := f.passwords[r.Name]; {
	case len(metadata.ValueFromIncomingContext(ctx, rpctypes.TokenFieldNameGRPC)) > 0:
		return nil, rpctypes.ErrGRPCInvalidAuthToken // as etcd 3.4 does once the token has expired
	case f.passwords == nil:
		return nil, rpctypes.ErrGRPCAuthNotEnabled
	case !known || password != r.Password:
		return nil, rpctypes.ErrGRPCAuthFailed
	}
	return &pb.AuthenticateResponse{Header: f.header(), Token: r.Name + ":" + r.Password}, nil
}

func within(key []byte, from, to []byte) bool {
	return string(key) == string(from) || len(to) > 0 && string(from) <= string(key) && string(key) < string(to)
}

func (f *fake) Range(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.enter(ctx, "range", "read"); err != nil {
		return nil, err
	}
	if r.Serializable {
		return nil, status.Error(codes.InvalidArgument, "reads must be linearizable")
	}
	answer := &pb.RangeResponse{Header: f.header()}
	for _, kv := range f.keys {
		if within(kv.Key, r.Key, r.RangeEnd) {
			answer.Kvs = append(answer.Kvs, kv)
		}
	}
	return answer, nil
}

func (f *fake) Txn(ctx context.Context, r *pb.TxnRequest) (*pb.TxnResponse, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.enter(ctx, "txn", "readwrite"); err != nil {
		return nil, err
	}
	answer := &pb.TxnResponse{Succeeded: true}
	for _, c := range r.Compare {
		kv := f.keys[string(c.Key)]
		switch c.Target {
		case pb.Compare_MOD:
			answer.Succeeded = answer.Succeeded && kv.GetModRevision() == c.GetModRevision()
		case pb.Compare_LEASE:
			answer.Succeeded = answer.Succeeded && kv.GetLease() == c.GetLease()
		default:
			return nil, status.Error(codes.Unimplemented, c.String())
		}
	}
	operations := r.Failure
	if answer.Succeeded {
		operations = r.Success
	}
	for _, operation := range operations {
		put := operation.GetRequestPut()
		if len(put.Value) > 1536<<10 {
			return nil, rpctypes.ErrGRPCRequestTooLarge
		}
		if put.Lease != 0 && f.leases[put.Lease] == nil {
			return nil, rpctypes.ErrGRPCLeaseNotFound
		}
		f.put(put)
	}
	answer.Header = f.header()
	if f.losing {
		f.losing = false
		return nil, status.Error(codes.Unavailable, "the connection broke")
	}
	return answer, nil
}

// put writes a key. f.mu must be held.
func (f *fake) put(r *pb.PutRequest) {
	f.revision++
	kv := &mvccpb.KeyValue{Key: r.Key, Value: r.Value, Lease: r.Lease, ModRevision: f.revision}
	f.keys[string(r.Key)] = kv
	f.history = append(f.history, &mvccpb.Event{Kv: kv})
	f.wake()
}

// remove deletes the matching keys. f.mu must be held.
func (f *fake) remove(those func(kv *mvccpb.KeyValue) bool) {
	for key, kv := range f.keys {
		if those(kv) {
			f.revision++
			delete(f.keys, key)
			f.history = append(f.history, &mvccpb.Event{Type: mvccpb.Event_DELETE, Kv: &mvccpb.KeyValue{Key: kv.Key, ModRevision: f.revision}})
		}
	}
	f.wake()
}

func (f *fake) Watch(stream grpc.BidiStreamingServer[pb.WatchRequest, pb.WatchResponse]) error {
	request, err := stream.Recv()
	if err != nil {
		return err
	}
	r := request.GetCreateRequest()
	f.mu.Lock()
	err = f.enter(stream.Context(), "watch", "read")
	answer := &pb.WatchResponse{Header: f.header(), Created: true}
	if err != nil {
		answer.Canceled, answer.CancelReason = true, err.Error()
	}
	f.mu.Unlock()
	if err := stream.Send(answer); err != nil || answer.Canceled {
		return err
	}
	for next := r.StartRevision; ; {
		f.mu.Lock()
		answer, changed := &pb.WatchResponse{Header: f.header()}, f.changed
		for _, e := range f.history {
			if e.Kv.ModRevision >= next && within(e.Kv.Key, r.Key, r.RangeEnd) {
				answer.Events = append(answer.Events, e)
				next = e.Kv.ModRevision + 1
			}
		}
		f.mu.Unlock()
		if len(answer.Events) > 0 {
			if err := stream.Send(answer); err != nil {
				return err
			}
			continue
		}
		select {
		case <-changed:
		case <-stream.Context().Done():
			return stream.Context().Err()
		}
	}
}

func (f *fake) LeaseGrant(ctx context.Context, r *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.enter(ctx, "grant", ""); err != nil {
		return nil, err
	}
	f.grants++
	id := f.grants
	f.leases[id] = time.AfterFunc(time.Duration(r.TTL)*time.Second, func() { f.expire(id) })
	return &pb.LeaseGrantResponse{Header: f.header(), ID: id, TTL: r.TTL}, nil
}

func (f *fake) expire(id int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.leases, id)
	f.remove(func(kv *mvccpb.KeyValue) bool { return kv.Lease == id })
}

func (f *fake) LeaseRevoke(ctx context.Context, r *pb.LeaseRevokeRequest) (*pb.LeaseRevokeResponse, error) {
	f.mu.Lock()
	err := f.enter(ctx, "revoke", "readwrite")
	expiry := f.leases[r.ID]
	f.mu.Unlock()
	switch {
	case err != nil:
		return nil, err
	case expiry == nil:
		return nil, rpctypes.ErrGRPCLeaseNotFound
	}
	expiry.Stop()
	f.expire(r.ID)
	return &pb.LeaseRevokeResponse{Header: f.header()}, nil
}

func (f *fake) LeaseKeepAlive(stream grpc.BidiStreamingServer[pb.LeaseKeepAliveRequest, pb.LeaseKeepAliveResponse]) error {
	for {
		r, err := stream.Recv()
		if err != nil {
			return err
		}
		f.mu.Lock()
		err = f.enter(stream.Context(), "keep", "")
		answer := &pb.LeaseKeepAliveResponse{Header: f.header(), ID: r.ID}
		if expiry := f.leases[r.ID]; expiry != nil {
			expiry.Reset(20 * time.Second)
			answer.TTL = 20
		}
		f.mu.Unlock()
		if err != nil {
			return err
		}
		if err := stream.Send(answer); err != nil {
			return err
		}
	}
}

// dropLeases expires all leases.
func (f *fake) dropLeases() {
	f.mu.Lock()
	var ids []int64
	for id, expiry := range f.leases {
		expiry.Stop()
		ids = append(ids, id)
	}
	f.mu.Unlock()
	slices.Sort(ids)
	for _, id := range ids {
		f.expire(id)
	}
}
