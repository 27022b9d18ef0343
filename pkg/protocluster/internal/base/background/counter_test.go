package background_test

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// Finish waits for operations in progress and rejects new ones.
func TestTurnstile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := background.NewInFlightCounter()
		for range 2 {
			if !s.Enter() {
				t.Fatal("Enter on an open turnstile = false, want true")
			}
		}
		var finished sync.WaitGroup
		for range 2 { // Finish may be called more than once
			finished.Go(func() {
				if err := s.Finish(t.Context()); err != nil {
					t.Errorf("Finish = %v", err)
				}
			})
		}
		synctest.Wait()
		if s.Enter() {
			t.Error("Enter after Finish = true, want false")
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := s.Finish(ctx); err == nil || !strings.Contains(err.Error(), "2 calls") {
			t.Errorf("Finish = %v, want an error that reports two calls", err)
		}
		s.Leave()
		s.Leave()
		finished.Wait()
		if s.Enter() {
			t.Error("Enter after all calls ended = true, want false")
		}
		if err := s.Finish(t.Context()); err != nil {
			t.Errorf("Finish with no calls in progress = %v, want nil", err)
		}
	})
}

// Finish waits for every operation that entered.
func TestTurnstile_Race(t *testing.T) {
	for range 100 {
		s := background.NewInFlightCounter()
		var inside, entering sync.WaitGroup
		done := make(chan struct{}, 4)
		for range cap(done) {
			entering.Go(func() {
				if s.Enter() {
					inside.Go(func() { done <- struct{}{}; s.Leave() })
					return
				}
				done <- struct{}{}
			})
		}
		if err := s.Finish(t.Context()); err != nil {
			t.Fatalf("Finish = %v", err)
		}
		entering.Wait()
		if len(done) != cap(done) {
			t.Fatalf("Finish returned with %d of %d calls in progress", cap(done)-len(done), cap(done))
		}
		inside.Wait()
	}
}

// BenchmarkTurnstile measures Enter and Leave, sequentially and in parallel.
func BenchmarkTurnstile(b *testing.B) {
	gate, s := background.NewInFlight(), background.NewInFlightCounter()
	rows := []struct {
		name string
		pass func()
	}{
		{"gate", func() { gate.Enter("request"); gate.Leave("request") }},
		{"turnstile", func() { s.Enter(); s.Leave() }},
	}
	for _, row := range rows {
		b.Run(row.name, func(b *testing.B) {
			for b.Loop() {
				row.pass()
			}
		})
		b.Run(row.name+", in parallel", func(b *testing.B) {
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					row.pass()
				}
			})
		})
	}
}
