package gateway

import (
	"time"

	"google.golang.org/grpc"
)

// heartbeatKey is the metadata key with which a caller asks for an empty message whenever its
// stream is silent. Connect and gRPC streams have no frame that clients ignore, so the gateway
// cannot send heartbeats unasked.
const heartbeatKey = "grain-heartbeat"

// heartbeatInterval is the time between two heartbeats. grain.js depends on it.
const heartbeatInterval = 5 * time.Second

// A heartbeat calls a function every heartbeatInterval. It has no goroutine in between.
type heartbeat struct {
	mu      writeLock // held during each call; its owner holds it for a message, so that the two don't overlap
	timer   *time.Timer
	stopped bool
}

// A writeLock is a mutex that may be held while a write blocks. Unlike sync.Mutex, it lets time pass in a synctest bubble meanwhile.
type writeLock chan struct{}

func (l writeLock) Lock()   { l <- struct{}{} }
func (l writeLock) Unlock() { <-l }

func (p *heartbeat) start(f func()) {
	p.mu = make(writeLock, 1)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.timer = time.AfterFunc(heartbeatInterval, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if !p.stopped {
			f()
			p.timer.Reset(heartbeatInterval)
		}
	})
}

// stop ends the calls, and waits for the last one.
func (p *heartbeat) stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stopped = true
	p.timer.Stop()
}

// heartbeatStream is a server stream that fills each silence with an empty message.
type heartbeatStream struct {
	grpc.ServerStream
	heartbeat
}

// withHeartbeats returns a stream that sends empty to caller after each heartbeatInterval without
// a message, until stop is called.
func withHeartbeats(caller grpc.ServerStream, empty any) (_ grpc.ServerStream, stop func()) {
	s := &heartbeatStream{ServerStream: caller}
	s.start(func() { _ = caller.SendMsg(empty) }) // the stream's context ends if the caller is gone
	return s, s.stop
}

func (s *heartbeatStream) SendMsg(message any) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.timer.Reset(heartbeatInterval)
	return s.ServerStream.SendMsg(message)
}
