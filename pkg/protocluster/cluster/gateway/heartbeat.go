package gateway

import (
	"sync"
	"time"

	"google.golang.org/grpc"
)

// heartbeatKey is the metadata key with which a caller asks for an empty message whenever its
// stream is silent. Connect and gRPC streams have no frame that clients ignore, so the gateway
// cannot send heartbeats unasked.
const heartbeatKey = "grain-heartbeat"

// heartbeatInterval is the time between two heartbeats. grain.js depends on it.
const heartbeatInterval = 5 * time.Second

// beat calls f whenever timer fires, and then sets timer to heartbeatInterval. The returned
// function stops the calls and waits for the last one.
func beat(timer *time.Timer, f func()) (stop func()) {
	done := make(chan struct{})
	var beating sync.WaitGroup
	beating.Go(func() {
		for {
			select {
			case <-timer.C:
				f()
				timer.Reset(heartbeatInterval)
			case <-done:
				return
			}
		}
	})
	return func() {
		close(done)
		beating.Wait()
		timer.Stop()
	}
}

// beatingStream is a server stream that fills each silence with an empty message.
type beatingStream struct {
	grpc.ServerStream

	timer *time.Timer
	mu    sync.Mutex // serializes messages and heartbeats
}

// withHeartbeats returns a stream that sends empty to caller after each heartbeatInterval without
// a message, until stop is called.
func withHeartbeats(caller grpc.ServerStream, empty any) (_ grpc.ServerStream, stop func()) {
	s := &beatingStream{ServerStream: caller, timer: time.NewTimer(heartbeatInterval)}
	return s, beat(s.timer, func() { _ = s.SendMsg(empty) }) // the stream's context ends if the caller is gone
}

func (s *beatingStream) SendMsg(message any) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.timer.Reset(heartbeatInterval)
	return s.ServerStream.SendMsg(message)
}
