// Package latency makes a local server appear to be farther away.
//
// A [Proxy] starts one goroutine to accept connections, and three for each connection. Close
// stops them.
package latency

import (
	"bytes"
	"context"
	"io"
	"net"
	"sync"
	"time"
)

// A Proxy forwards connections to a server, and adds a fixed delay to each round trip. It
// doesn't limit throughput: data that is sent while earlier data is waiting is delayed by the
// same time.
type Proxy struct {
	listener net.Listener
	cancel   context.CancelFunc
	running  sync.WaitGroup
}

// Start accepts connections from l, and forwards each to a connection from dial until Close is
// called. The whole delay applies to the client's data, because two timers would be less
// precise than one.
func Start(ctx context.Context, l net.Listener, dial func(context.Context) (net.Conn, error), delay time.Duration) *Proxy {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	p := &Proxy{listener: l, cancel: cancel}
	p.running.Go(func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			p.running.Go(func() {
				defer client.Close()
				if server, err := dial(ctx); err == nil {
					forward(ctx, client, server, delay)
				}
			})
		}
	})
	return p
}

// Close closes the listener and all connections, and waits for the proxy's goroutines.
func (p *Proxy) Close() error {
	err := p.listener.Close()
	p.cancel()
	p.running.Wait()
	return err
}

// A chunk is data on its way to the server.
type chunk struct {
	data []byte
	due  time.Time
}

const (
	maxChunkBytes = 64 << 10
	maxChunks     = 4096 // far more than a client can send within a few milliseconds
)

// forward copies data in both directions until either side closes its connection or ctx is
// done. It then closes both connections.
func forward(ctx context.Context, client, server net.Conn, delay time.Duration) {
	hangUp := func() { _, _ = client.Close(), server.Close() }
	defer context.AfterFunc(ctx, hangUp)()
	var copying sync.WaitGroup
	defer copying.Wait()
	chunks := make(chan chunk, maxChunks)
	copying.Go(func() {
		defer hangUp()
		_, _ = io.Copy(client, server) // the client sees a failure as a closed connection
	})
	copying.Go(func() {
		defer hangUp()
		for c := range chunks {
			<-time.After(time.Until(c.due))
			_, _ = server.Write(c.data) // after a failure, the other goroutine hangs up
		}
	})
	defer close(chunks)
	buffer := make([]byte, maxChunkBytes)
	for {
		n, err := client.Read(buffer)
		if n > 0 {
			chunks <- chunk{bytes.Clone(buffer[:n]), time.Now().Add(delay)}
		}
		if err != nil {
			return
		}
	}
}
