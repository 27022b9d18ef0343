package atomicfile

import (
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func TestPatiently_WaitsForWhatPasses(t *testing.T) {
	errBusy := errors.New("busy")
	for name, c := range map[string]struct {
		fails error
		times int
		want  error
		tries int
	}{
		"briefly busy": {errBusy, 3, nil, 4},
		"other error":  {os.ErrNotExist, 3, os.ErrNotExist, 1},
		"always busy":  {errBusy, 1e9, errBusy, int(busyPatience/busyPoll) + 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				tries, began := 0, time.Now()
				err := patiently([]error{errBusy}, func() error {
					if tries++; tries > c.times {
						return nil
					}
					return c.fails
				})
				if !errors.Is(err, c.want) || tries != c.tries {
					t.Errorf("got %v after %d attempts in %v, want %v after %d", err, tries, time.Since(began), c.want, c.tries)
				}
			})
		})
	}
}
