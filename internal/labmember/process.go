// Package labmember is the members' side of the parts lab, the wallet lab and the lab of Whole cluster. A [Process] reports
// events, follows the director's commands, pauses, and finds the calls that hang. Package wholewire defines the messages.
//
// Its goroutines end with the process. Start reading at process.go.
package labmember

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/internal/wholewire"
)

const (
	clockInterval = 25 * time.Millisecond
	shortestStall = 100 * time.Millisecond // well below MaxStep, which a correct member allows for and a user doesn't need
)

// A Process connects a member to the director. The zero Process is in no lab: it can pause, but reports nothing.
type Process struct {
	Name  string    // or "" outside a lab
	Began time.Time // time 0 on the member's clock

	Work, Heartbeats Gate         // a pause closes both
	pauseAt          atomic.Value // the wholewire.Point of the next pause

	mu      sync.Mutex // also held while writing, so that the events stay in order
	out     io.Writer
	running time.Time // when the process was last seen to run, by the wall clock
}

// Join returns the process of the named member, and begins to report the time that it loses.
func Join(name string) *Process {
	debug.SetMaxStack(32 << 20) // an endless recursion would otherwise take a gigabyte in each process

	now := time.Now()
	p := &Process{Name: name, Began: now, out: os.Stdout, running: now}
	go p.watchClock()
	return p
}

// Obey carries out the commands that every lab has, and passes the others to handle, which must not block.
// It exits once the director is gone.
func (p *Process) Obey(handle func(wholewire.Command)) {
	for input := json.NewDecoder(os.Stdin); ; {
		var c wholewire.Command
		if input.Decode(&c) != nil {
			os.Exit(0)
		}

		switch {
		case c.Verb == wholewire.Pause && c.Point == wholewire.AtOnce:
			p.Suspend()
		case c.Verb == wholewire.Pause:
			p.pauseAt.Store(c.Point)
		case c.Verb == wholewire.Resume:
			p.Report(wholewire.Event{Kind: wholewire.Resumed})
			p.Work.Open()
		case c.Verb == wholewire.Reconnect:
			p.Report(wholewire.Event{Kind: wholewire.Reconnected})
			p.Heartbeats.Open()
		case c.Verb == wholewire.Inspect:
			go p.inspect(c.Place)
		default:
			handle(c)
		}
	}
}

// Report sends e, after any stall that could explain it.
func (p *Process) Report(e wholewire.Event) {
	if p.out == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.readClock()
	p.write(e)
}

// Reply reports the reply to a request.
func (p *Process) Reply(request wholewire.Command, reply wholewire.Event) {
	reply.Kind = wholewire.Replied
	reply.Request = request.Request
	p.Report(reply)
}

func (p *Process) watchClock() {
	for range time.Tick(clockInterval) {
		p.mu.Lock()
		p.readClock()
		p.mu.Unlock()
	}
}

// readClock updates p.running, and reports a gap since the previous reading. The caller holds p.mu.
func (p *Process) readClock() {
	now := time.Now().Round(0) // the monotonic clock would hide a laptop's sleep
	gap := now.Sub(p.running).Abs()
	p.running = now
	if gap >= shortestStall {
		p.write(wholewire.Event{Kind: wholewire.Stalled, Length: gap})
	}
}

// write prints e. The caller holds p.mu.
func (p *Process) write(e wholewire.Event) {
	e.Member = p.Name
	e.At = p.running
	e.Clock = time.Since(p.Began)
	text, _ := json.Marshal(e) //nolint:errchkjson // only a year after 9999 fails
	fmt.Fprintf(p.out, "%s%s\n", wholewire.Marker, text)
}

// ErrorText returns as much of err's text as a lab can show. It is empty only if err is nil.
func ErrorText(err error) string {
	if err == nil {
		return ""
	}
	return fmt.Sprintf("%.200s", cmp.Or(err.Error(), "an error without a text"))
}
