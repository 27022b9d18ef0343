package logs_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
)

// pipe is a log destination that can block.
type pipe struct {
	full chan struct{} // if not nil, writes block until it is closed

	mu   sync.Mutex
	text bytes.Buffer
}

func (p *pipe) Write(line []byte) (int, error) {
	if p.full != nil {
		<-p.full
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.text.Write(line)
}

func (p *pipe) lines() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return strings.Split(strings.TrimSpace(p.text.String()), "\n")
}

func logger(p *pipe) *slog.Logger {
	withoutTime := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}
	return logs.Patient(slog.New(slog.NewTextHandler(p, &slog.HandlerOptions{ReplaceAttr: withoutTime})))
}

// While the destination works, a record is written before the call returns.
func TestPatient_WritesSynchronously(t *testing.T) {
	var p pipe
	log := logger(&p)
	log.Debug("not wanted")
	log.With("a", 1).WithGroup("g").Info("one", "b", errors.New("no"))
	logs.Patient(log).Warn("two")
	want := []string{"level=INFO msg=one a=1 g.b=no", "level=WARN msg=two"}
	if got := p.lines(); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("lines = %q, want %q", got, want)
	}
}

// While the destination is blocked, only the first call waits, briefly. Queued records
// are later written in order, followed by the number dropped.
func TestPatient_FullPipe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := pipe{full: make(chan struct{})}
		log := logger(&p)
		began := time.Now()
		log.Info("line", "i", 0)
		changing := &struct{ N int }{}
		for i := range 1500 {
			changing.N = i + 1
			log.Info("line", "i", changing)
		}
		if took := time.Since(began); took > 100*time.Millisecond {
			t.Errorf("1501 records blocked their callers for %v", took)
		}
		close(p.full)
		synctest.Wait()
		log.Info("again")
		got := p.lines()
		if len(got) != 1003 || got[2] != `level=INFO msg=line i=&{N:2}` || got[1000] != `level=INFO msg=line i=&{N:1000}` ||
			!strings.Contains(got[1001], "dropped") || !strings.HasSuffix(got[1001], "count=500") || !strings.HasSuffix(got[1002], "msg=again") {
			t.Errorf("got %d lines, ending with %q", len(got), got[max(0, len(got)-4):])
		}
	})
}

// Callers wait for a slow destination, so the last record is not lost.
func TestPatient_SlowPipe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := pipe{full: make(chan struct{})}
		log := logger(&p)
		time.AfterFunc(50*time.Millisecond, func() { close(p.full) })
		var all sync.WaitGroup
		for range 100 {
			all.Go(func() { log.Info("line") })
		}
		all.Wait()
		if got := len(p.lines()); got != 100 {
			t.Errorf("%d lines were written when all calls had returned, want 100", got)
		}
	})
}

// broken is a writer that panics.
type broken struct{}

func (broken) Write([]byte) (int, error) { panic("out of order") }

// A panic in the handler does not affect the caller.
func TestPatient_HandlerPanics(t *testing.T) {
	log := logs.Patient(slog.New(slog.NewTextHandler(broken{}, nil)))
	for range 3 {
		log.Info("line")
	}
}

// BenchmarkPatient measures the overhead of the queue.
func BenchmarkPatient(b *testing.B) {
	plain := slog.New(slog.NewTextHandler(new(nothing), nil))
	for name, log := range map[string]*slog.Logger{"plain": plain, "patient": logs.Patient(plain)} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				log.Info("line", "a", 1)
			}
		})
	}
}

type nothing struct{}

func (*nothing) Write(line []byte) (int, error) { return len(line), nil }
