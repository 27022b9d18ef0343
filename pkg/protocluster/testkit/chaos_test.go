package testkit_test

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// Under any sequence of faults, the bytes read are a prefix of the bytes written, and
// nothing stays blocked once the faults end.
func TestRandomFaultsPreserveStreams(t *testing.T) {
	seeds := uint64(10)
	if !soak.Long() {
		seeds = 3
	}
	for _, seed := range soak.Seeds(t, seeds) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := testkit.NewNetwork(seed)
				n.Shape(testkit.Link{Latency: time.Millisecond, Jitter: 5 * time.Millisecond, Loss: 0.01, Rate: 1 << 20, Window: 1 << 10})
				hosts := []string{"a", "b", "c"}
				ctx, cancel := context.WithCancel(t.Context())
				var w sync.WaitGroup
				for _, h := range hosts {
					w.Go(func() { accept(ctx, t, n, h) })
					w.Go(func() { dialAll(ctx, n, h, hosts) })
				}
				rng := rand.New(rand.NewPCG(seed, 0))
				for range 300 {
					strike(n, rng, hosts[rng.IntN(3)], hosts[rng.IntN(3)])
					testkit.Advance(time.Duration(rng.IntN(200)) * time.Millisecond)
				}
				n.HealAll()
				for _, h := range hosts {
					n.Resume(h)
					n.Restart(h)
				}
				cancel()
				for _, h := range hosts {
					n.Kill(h)
				}
				w.Wait()
			})
		})
	}
}

func strike(n *testkit.Network, rng *rand.Rand, a, b string) {
	faults := []func(){
		func() { n.Cut(testkit.Route{From: a, To: b}) },
		func() { n.Partition(a, b) },
		func() { n.Isolate(a) },
		func() { n.Heal(a, b) },
		n.HealAll,
		func() { n.Reset(a, b) },
		func() { n.Pause(a) },
		func() { n.Resume(a) },
		func() { n.Kill(a) },
		func() { n.Crash(a) },
		func() { n.Restart(a) },
		func() {
			n.Shape(testkit.Link{Latency: time.Duration(rng.IntN(50)) * time.Millisecond, Loss: rng.Float64() / 4})
		},
	}
	faults[rng.IntN(len(faults))]()
}

// accept verifies the data sent to host, listening again whenever the host restarts.
func accept(ctx context.Context, t testing.TB, n *testkit.Network, host string) {
	t.Helper()
	var w sync.WaitGroup
	defer w.Wait()
	for ; ctx.Err() == nil; pause(ctx) {
		l, err := n.Host(host).Listen(ctx, ":1")
		if err != nil {
			continue
		}
		for {
			c, err := l.Accept()
			if err != nil {
				break
			}
			w.Go(func() {
				defer func() { _ = c.Close() }()
				got, err := io.ReadAll(c)
				for i, b := range got {
					if b != byte(i%251) {
						t.Errorf("byte %d of %d is %d, want %d; then %v", i, len(got), b, i%251, err)
						return
					}
				}
			})
		}
	}
}

// dialAll repeatedly writes to every host that it can reach.
func dialAll(ctx context.Context, n *testkit.Network, host string, hosts []string) {
	text := make([]byte, 10_000)
	for i := range text {
		text[i] = byte(i % 251)
	}
	for i := 0; ctx.Err() == nil; i++ {
		limited, cancel := context.WithTimeout(ctx, time.Second)
		c, err := n.Host(host).Dial(limited, net.JoinHostPort(hosts[i%len(hosts)], "1"))
		cancel()
		if err != nil {
			pause(ctx)
			continue
		}
		_ = c.SetWriteDeadline(time.Now().Add(time.Second))
		_, _ = c.Write(text)
		_ = c.Close()
	}
}

func pause(ctx context.Context) {
	select {
	case <-ctx.Done():
	case <-time.After(10 * time.Millisecond):
	}
}
