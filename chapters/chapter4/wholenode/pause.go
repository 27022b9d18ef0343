package main

import (
	"bufio"
	"io"
	"log"
	"net"
	"sync"
	"time"
)

// lateHeartbeat is how long heartbeats stay held after a pause. In a process that is really suspended, the next heartbeat races
// with the next call, and a zombie is seen only if the call wins.
const lateHeartbeat = 3 * time.Second

// A pauser imitates a suspended process, on any operating system. The member's goroutines and its clock keep running, but it
// accepts no connection, gets no visit, sends no heartbeat and stops no actor. A call that is under way is not interrupted.
type pauser struct {
	work       gate
	heartbeats gate
}

// A gate is closed while it is locked.
type gate struct{ sync.RWMutex }

// pass waits until g is open.
func (g *gate) pass() {
	g.RLock()
	defer g.RUnlock()
}

// pauseOnEnter pauses for the given time after each line of input, except those that arrive during a pause.
func (p *pauser) pauseOnEnter(input io.Reader, length time.Duration) {
	log.Printf("press Enter to pause this member for %v", length)
	var pausing sync.Mutex
	for lines := bufio.NewScanner(input); lines.Scan(); {
		if pausing.TryLock() {
			go func() {
				defer pausing.Unlock()
				p.pause(length)
			}()
		}
	}
}

func (p *pauser) pause(length time.Duration) {
	p.suspend()
	log.Printf("paused for %v", length)
	time.Sleep(length)
	log.Printf("resumed; the next heartbeat will be %v late", lateHeartbeat)
	p.resume()
	time.Sleep(lateHeartbeat)
	p.reconnect()
}

// suspend begins a pause. The caller must then call resume and reconnect, in that order.
func (p *pauser) suspend() {
	p.heartbeats.Lock()
	p.work.Lock()
}

func (p *pauser) resume()    { p.work.Unlock() }
func (p *pauser) reconnect() { p.heartbeats.Unlock() }

// A gatedListener leaves new connections unanswered while its gate is closed, so that their senders time out.
type gatedListener struct {
	net.Listener
	gate *gate
}

func (l gatedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	l.gate.pass()
	return conn, err
}
