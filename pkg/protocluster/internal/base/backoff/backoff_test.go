package backoff_test

import (
	"math"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
)

func TestDelay(t *testing.T) {
	const last = 70 * time.Millisecond
	for failures, want := range map[int]time.Duration{
		0: 10 * time.Millisecond, 1: 10 * time.Millisecond, 2: 20 * time.Millisecond, 3: 40 * time.Millisecond,
		4: last, 1000: last, math.MaxInt: last,
	} {
		if got := backoff.Delay(failures, 10*time.Millisecond, last); got != want {
			t.Errorf("after %d failures the delay is %v, want %v", failures, got, want)
		}
	}
	if got := backoff.Delay(math.MaxInt, 0, last); got != 0 {
		t.Errorf("delay with first = 0 is %v, want 0", got)
	}
	if got := backoff.Delay(math.MaxInt, time.Second, math.MaxInt64); got != math.MaxInt64 {
		t.Errorf("delay without a limit is %v, want the maximum duration", got)
	}
	if got := backoff.Delay(1, time.Second, last); got != last {
		t.Errorf("the first delay is %v, want at most %v", got, last)
	}
}

func TestHalf(t *testing.T) {
	least, greatest := time.Hour, time.Duration(0)
	for range 10_000 {
		d := backoff.Half(100)
		least, greatest = min(least, d), max(greatest, d)
	}
	if least < 50 || greatest > 100 || least == greatest {
		t.Errorf("Half(100ns) ranges from %d to %d ns, want 50 to 100", least, greatest)
	}
	if d := backoff.Half(0); d != 0 {
		t.Errorf("Half(0) = %v, want 0", d)
	}
}
