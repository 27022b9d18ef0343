package inspect_test

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

func TestHealth_Outage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var h inspect.Health
		check := func(when string, want time.Duration) {
			t.Helper()
			if got := h.Outage(); got != want {
				t.Errorf("Outage() %s = %v, want %v", when, got, want)
			}
		}
		check("before any call", 0)
		for range 3 {
			h.Observe(io.EOF)
			<-time.After(20 * time.Second)
		}
		check("after repeated failures", time.Minute)
		<-time.After(inspect.Window)
		check("on an idle node", 0)
		h.Observe(io.EOF)
		<-time.After(time.Second)
		check("after a new failure", time.Second)
		h.Observe(nil)
		check("after a success", 0)
		if got := h.Errors(); got != 4 {
			t.Errorf("Errors() = %d, want 4", got)
		}
	})
}

func TestPeak_ExpiresOldObservations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p inspect.Peak
		p.Observe(9)
		p.Observe(5)
		<-time.After(inspect.Window)
		p.Observe(3)
		for i, want := range []int64{9, 3, 0} {
			if got := p.Value(); got != want {
				t.Errorf("Value() after %d windows = %d, want %d", i+1, got, want)
			}
			<-time.After(inspect.Window)
		}
	})
}
