// Package dialing gives a connection time to be established, without making its user wait that long.
//
// A node must give up on a silent peer within a second or so, and keep dialing at that pace to notice when a partition has healed.
// But a name lookup or the handshakes on a distant network can take much longer. [Attempts] therefore keeps one attempt for each
// address running after its caller has given up, and hands its connection to a later caller.
//
// Only [Attempts.Connect] and [Dial] start goroutines, and they wait for them.
package dialing

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"
)

// Timeout is how long it may take to connect to a node or a view store, including the name lookup and all handshakes. A resolver
// waits 5 seconds for a dead name server before it asks the next one.
const Timeout = 10 * time.Second

// Attempts holds the attempts to connect that have outlasted their callers. Its connections must be interchangeable, except for their
// addresses. The zero value is ready to use, and it is safe for concurrent use.
type Attempts struct {
	mu   sync.Mutex
	kept map[string]*attempt // by address
}

// An attempt is a connection that has not been used yet.
type attempt struct {
	conn   *grpc.ClientConn
	began  time.Time
	expiry *time.Timer // runs while the attempt is in Attempts.kept
}

// Connect returns a connection to address, which the caller must close. It races a new connection from dial against the attempt that
// an earlier call has left. If the new one fails, Connect returns it anyway, so that the first call on it reports the cause.
//
// If ctx is done first, Connect returns its error as a gRPC status, and the older attempt continues until its [Timeout].
func (s *Attempts) Connect(ctx context.Context, address string, dial func(string) (*grpc.ClientConn, error)) (*grpc.ClientConn, error) {
	old := s.take(address)
	if old.ready() {
		return old.conn, nil
	}
	conn, err := dial(address)
	if err != nil {
		old.close()
		return nil, err
	}
	fresh := &attempt{conn: conn, began: time.Now()}

	race(ctx, fresh, old)
	switch {
	case old.ready():
		fresh.close()
		return old.conn, nil
	case fresh.ready() || ctx.Err() == nil:
		old.close()
		return fresh.conn, nil
	case old.viable():
		fresh.close()
		s.keep(address, old)
	default:
		old.close()
		s.keep(address, fresh)
	}
	return nil, status.FromContextError(ctx.Err()).Err()
}

// race waits until fresh has succeeded or failed, old has succeeded, or ctx is done. The failure of old is ignored, because its cause
// may be long past. It may be nil.
func race(ctx context.Context, fresh, old *attempt) {
	var waiting sync.WaitGroup
	defer waiting.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	if old != nil {
		waiting.Go(func() {
			old.await(ctx)
			if old.ready() {
				cancel()
			}
		})
	}
	fresh.await(ctx)
}

// take removes and returns the attempt that is kept for address, or nil.
func (s *Attempts) take(address string) *attempt {
	s.mu.Lock()
	defer s.mu.Unlock()
	a := s.kept[address]
	if a != nil {
		a.expiry.Stop()
		delete(s.kept, address)
	}
	return a
}

// keep lets a continue until its timeout. It replaces the attempt of a concurrent call.
func (s *Attempts) keep(address string, a *attempt) {
	s.mu.Lock()
	replaced := s.kept[address]
	if replaced != nil {
		replaced.expiry.Stop()
	}
	if s.kept == nil {
		s.kept = make(map[string]*attempt)
	}
	s.kept[address] = a
	a.expiry = time.AfterFunc(Timeout-time.Since(a.began), func() { s.expire(address, a) })
	s.mu.Unlock()

	replaced.close()
}

// expire closes a, unless a caller has taken it.
func (s *Attempts) expire(address string, a *attempt) {
	s.mu.Lock()
	kept := s.kept[address] == a
	if kept {
		delete(s.kept, address)
	}
	s.mu.Unlock()

	if kept {
		a.close()
	}
}

// Close ends the attempts that earlier calls of Connect have left.
func (s *Attempts) Close() {
	s.mu.Lock()
	kept := s.kept
	s.kept = nil
	s.mu.Unlock()

	for _, a := range kept {
		a.expiry.Stop()
		a.close()
	}
}

// await waits until a has succeeded or failed, or ctx is done.
func (a *attempt) await(ctx context.Context) {
	a.conn.Connect()
	a.conn.WaitForStateChange(ctx, connectivity.Idle)
	a.conn.WaitForStateChange(ctx, connectivity.Connecting)
}

func (a *attempt) ready() bool { return a != nil && a.conn.GetState() == connectivity.Ready }

// viable reports whether a can still succeed.
func (a *attempt) viable() bool {
	return a != nil && a.conn.GetState() != connectivity.TransientFailure && time.Since(a.began) < Timeout
}

func (a *attempt) close() {
	if a != nil {
		_ = a.conn.Close() // fails only if it is closed already
	}
}
