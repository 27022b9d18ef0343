package bench

import (
	"context"
	"fmt"
	"time"
)

// Until polls ok every millisecond until it returns true or ctx is done. what describes
// the condition in the error.
func Until(ctx context.Context, what string, ok func() bool) error {
	ticker := time.NewTicker(time.Millisecond)
	defer ticker.Stop()
	for !ok() {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return fmt.Errorf("bench: waiting until %s: %w", what, context.Cause(ctx))
		}
	}
	return nil
}
