package processes

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	frames "github.com/protocluster/workshop/chapters/chapter3/02_frames"
	endpoint "github.com/protocluster/workshop/chapters/chapter3/03_endpoint"
	remoteask "github.com/protocluster/workshop/chapters/chapter3/04_remoteask"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// queue is the capacity of each peer's send queue.
const queue = 4096

// peer is the state kept for another node until that node is considered dead.
type peer struct {
	address  string
	endpoint *endpoint.Endpoint
	requests *remoteask.Table
	giveUp   context.CancelCauseFunc

	heard   time.Time          // when the node last sent anything; guarded by Remote.mu
	watches map[watch]struct{} // local actors' watches on that node; guarded by Remote.mu
}

// connection implements endpoint.Connection.
type connection struct {
	net.Conn
	timeout time.Duration
}

// Send writes a message as a frame.
func (c connection) Send(message []byte) error {
	if err := c.SetWriteDeadline(time.Now().Add(c.timeout)); err != nil {
		return err
	}
	return frames.Write(c.Conn, message)
}

// peer returns the peer at address, creating it and starting its endpoint if necessary.
func (r *Remote) peer(address string) (*peer, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ctx.Err() != nil {
		return nil, fmt.Errorf("processes: %w", actor.ErrStopped)
	}
	if p := r.peers[address]; p != nil {
		return p, nil
	}
	ctx, giveUp := context.WithCancelCause(r.ctx)
	p := &peer{address: address, giveUp: giveUp, heard: time.Now(), watches: map[watch]struct{}{}}
	p.requests = remoteask.New(r.sendTo(p))
	p.endpoint = endpoint.New(endpoint.Config{
		Queue: queue, Pause: r.config.Heartbeat, Patience: r.config.DeadAfter,
		Dial: func(ctx context.Context) (endpoint.Connection, error) {
			ctx, cancel := context.WithTimeout(ctx, r.config.DeadAfter)
			defer cancel()
			conn, err := r.config.Network.Dial(ctx, address)
			if err != nil {
				return nil, err
			}
			return connection{conn, r.config.DeadAfter}, nil
		},
		Ended: func(reason error) {
			if why := context.Cause(ctx); why != nil {
				reason = why
			}
			r.lost(p, reason)
		},
	})
	r.running.Go(func() {
		defer giveUp(nil)
		p.endpoint.Run(ctx)
	})
	r.peers[address] = p
	return p, nil
}

// heard records that the peer is alive.
func (r *Remote) heard(p *peer) {
	r.mu.Lock()
	defer r.mu.Unlock()
	p.heard = time.Now()
}

// errHeartbeatTimeout is the reason for giving up on a node that has stopped sending heartbeats.
var errHeartbeatTimeout = errors.New("processes: heartbeat timeout")

// heartbeatLoop periodically sends every peer a heartbeat, which lists the actors watched there.
// It gives up on peers that have been silent for too long.
func (r *Remote) heartbeatLoop() {
	ticker := time.NewTicker(r.config.Heartbeat)
	defer ticker.Stop()
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-ticker.C:
		}
		r.mu.Lock()
		var living []*peer
		for _, p := range r.peers {
			if time.Since(p.heard) > r.config.DeadAfter {
				p.giveUp(errHeartbeatTimeout)
				continue
			}
			living = append(living, p)
		}
		r.mu.Unlock()
		for _, p := range living {
			r.sendControl(p, r.watchesAt(p))
		}
	}
}

// lost removes a peer whose endpoint has stopped, fails its pending requests, and
// notifies its watchers. If the node comes back, it gets a new peer.
func (r *Remote) lost(p *peer, reason error) {
	r.mu.Lock()
	if r.peers[p.address] == p {
		delete(r.peers, p.address)
	}
	watches := p.watches
	p.watches = nil
	r.mu.Unlock()
	p.requests.Lost(reason)
	for w := range watches {
		r.terminated(p, w, reason)
	}
}
