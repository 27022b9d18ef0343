package dialing

import (
	"context"
	"net"
	"sync"
	"time"
)

// redialEvery is how often [Dial] starts another attempt.
const redialEvery = time.Second

// Dial calls dial with a limit of [Timeout], for a client that makes only one attempt at a time. A single call would miss the end of
// a partition or a changed name record for several seconds, so Dial starts another one each second, while the earlier ones
// continue. It returns the first result.
func Dial(ctx context.Context, address string, dial func(context.Context, string) (net.Conn, error)) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()

	var first sync.Once
	var winner net.Conn
	var failure error
	attempt := func() {
		conn, err := dial(ctx, address)
		first.Do(func() { winner, failure, conn = conn, err, nil })
		cancel()
		if conn != nil && err == nil {
			_ = conn.Close() // it has lost, and was never used
		}
	}

	again := time.NewTicker(redialEvery)
	defer again.Stop()
	var attempts sync.WaitGroup
	for {
		attempts.Go(attempt)
		select {
		case <-again.C:
		case <-ctx.Done():
			attempts.Wait()
			return winner, failure
		}
	}
}
