package atomicfile

import (
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func TestRetry_RetriesTransientErrors(t *testing.T) {
	errBusy := errors.New("busy")
	for name, c := range map[string]struct {
		fails    error
		times    int
		want     error
		attempts int
	}{
		"briefly busy": {errBusy, 3, nil, 4},
		"other error":  {os.ErrNotExist, 3, os.ErrNotExist, 1},
		"always busy":  {errBusy, 1e9, errBusy, int(retryTimeout/retryInterval) + 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				attempts, began := 0, time.Now()
				err := retry([]error{errBusy}, func() error {
					if attempts++; attempts > c.times {
						return nil
					}
					return c.fails
				})
				if !errors.Is(err, c.want) || attempts != c.attempts {
					t.Errorf("got %v after %d attempts in %v, want %v after %d", err, attempts, time.Since(began), c.want, c.attempts)
				}
			})
		})
	}
}
