package main

import (
	"bufio"
	"io"
	"log"
	"net"
	"sync"
	"time"

	"github.com/protocluster/workshop/internal/labmember"
)

// lateHeartbeat is how long heartbeats stay held after a pause. In a process that is really suspended, the next heartbeat races
// with the next call, and a zombie is seen only if the call wins.
const lateHeartbeat = 3 * time.Second

// pauseOnEnter pauses for the given time after each line of input, except those that arrive during a pause. A paused member accepts
// no connection, gets no visit, sends no heartbeat and stops no actor. A call that is under way is not interrupted.
func pauseOnEnter(p *labmember.Process, input io.Reader, length time.Duration) {
	log.Printf("press Enter to pause this member for %v", length)
	var pausing sync.Mutex
	for lines := bufio.NewScanner(input); lines.Scan(); {
		if pausing.TryLock() {
			go func() {
				defer pausing.Unlock()
				pause(p, length)
			}()
		}
	}
}

func pause(p *labmember.Process, length time.Duration) {
	p.Suspend()
	log.Printf("paused for %v", length)
	time.Sleep(length)
	log.Printf("resumed; the next heartbeat will be %v late", lateHeartbeat)
	p.Work.Open()
	time.Sleep(lateHeartbeat)
	p.Heartbeats.Open()
}

// A gatedListener leaves new connections unanswered while its gate is closed, so that their senders time out.
type gatedListener struct {
	net.Listener
	gate *labmember.Gate
}

func (l gatedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	l.gate.Pass()
	return conn, err
}
