package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/protocluster/workshop/internal/wholewire"
)

const (
	clockInterval = 25 * time.Millisecond
	shortestStall = 100 * time.Millisecond // well below MaxStep, which a correct member allows for and a user doesn't need
)

// A reporter sends events to "go tool workshop lab". Outside a lab it is nil, and reports nothing.
type reporter struct {
	member string

	mu      sync.Mutex // also held while writing, so that the events stay in order
	out     io.Writer
	running time.Time // when the process was last seen to run, by the wall clock
}

// joinLab returns the reporter of a member. Its goroutine ends with the process.
func joinLab(member string) *reporter {
	r := &reporter{member: member, out: os.Stdout, running: time.Now()}
	go r.watchClock()
	return r
}

// report sends e, after any stall that could explain it.
func (r *reporter) report(e wholewire.Event) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.readClock()
	r.write(e)
}

func (r *reporter) watchClock() {
	for range time.Tick(clockInterval) {
		r.mu.Lock()
		r.readClock()
		r.mu.Unlock()
	}
}

// readClock updates r.running, and reports a gap since the previous reading. The caller holds r.mu.
func (r *reporter) readClock() {
	now := time.Now().Round(0) // the monotonic clock would hide a laptop's sleep
	gap := now.Sub(r.running).Abs()
	r.running = now
	if gap >= shortestStall {
		r.write(wholewire.Event{Kind: wholewire.Stalled, Length: gap})
	}
}

// write prints e. The caller holds r.mu.
func (r *reporter) write(e wholewire.Event) {
	e.Member = r.member
	e.At = r.running
	text, _ := json.Marshal(e) //nolint:errchkjson // only a year after 9999 fails
	fmt.Fprintf(r.out, "%s%s\n", wholewire.Marker, text)
}

// obey begins the next phase of a pause after each line of input, and exits once the lab is gone.
func (r *reporter) obey(p *pauser) {
	phases := []struct {
		begin func()
		kind  wholewire.Kind
	}{
		{p.suspend, wholewire.Paused},
		{p.resume, wholewire.Resumed},
		{p.reconnect, wholewire.Reconnected},
	}
	lines := bufio.NewScanner(os.Stdin)
	for i := 0; lines.Scan(); i++ {
		phase := phases[i%len(phases)]
		phase.begin()
		r.report(wholewire.Event{Kind: phase.kind})
	}
	os.Exit(0)
}
