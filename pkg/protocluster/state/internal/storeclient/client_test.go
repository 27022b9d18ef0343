package storeclient_test

import (
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

func TestReadEach_OverlapsReadsThatBlock(t *testing.T) {
	for n, want := range map[int]int64{0: 0, 1: 1, 2: 2, 64: 64, 200: 64} {
		synctest.Test(t, func(t *testing.T) {
			var begun atomic.Int64
			reads := make([]int, n)
			release := make(chan struct{})
			result := make(chan error, 1)
			go func() {
				result <- storeclient.ReadEach(n, func(i int) error {
					begun.Add(1)
					<-release
					reads[i]++
					return nil
				})
			}()

			synctest.Wait()
			if got := begun.Load(); got != want {
				t.Errorf("%d of %d reads are in progress, want %d", got, n, want)
			}

			close(release)
			if err := <-result; err != nil {
				t.Fatal(err)
			}
			for i, got := range reads {
				if got != 1 {
					t.Errorf("number %d of %d was read %d times, want 1", i, n, got)
				}
			}
		})
	}
}

func TestReadEach_ReturnsTheFirstError(t *testing.T) {
	first := errors.New("the first")
	err := storeclient.ReadEach(1000, func(i int) error {
		switch {
		case i < 100:
			return nil
		case i == 100:
			return first
		}
		return fmt.Errorf("number %d", i)
	})
	if !errors.Is(err, first) {
		t.Errorf("ReadEach = %v, want %v", err, first)
	}
}

func TestReadEach_StartsFewGoroutinesUnlessReadsBlock(t *testing.T) {
	allocs := testing.AllocsPerRun(100, func() { _ = storeclient.ReadEach(100, func(int) error { return nil }) })
	if allocs > 30 { // a goroutine takes two
		t.Errorf("100 reads made %v allocations, want at most 30", allocs)
	}
}
