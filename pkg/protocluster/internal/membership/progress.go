package membership

import (
	"runtime"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/seatpb"
)

const (
	// pauseThreshold is the timer delay that indicates that this process was paused.
	pauseThreshold = 50 * time.Millisecond
	// starvationDelay is the scheduling delay that indicates CPU starvation. A frame and its
	// acknowledgment are scheduled about a dozen times.
	starvationDelay = pauseThreshold / 10
	// maxExtensions is how many times in a row such a delay extends the timeout. Redialing is
	// the most expensive thing a starved process could do.
	maxExtensions = 4
	// maxUnacked is how many non-urgent frames may be unacknowledged. The receiver
	// acknowledges after half that many.
	maxUnacked = maxQueue
)

// urgent reports whether f must be acknowledged immediately. The exceptions are an idle
// renewal and a grant, which is not worth an extra frame because the member will renew
// again anyway.
func urgent(f *seatpb.Frame) bool { return f.GetGrant() == nil && !f.GetRenew().GetIdle() }

// progress detects a stalled stream. Connections must be established, and frames
// acknowledged, within a timeout. TCP alone would keep retrying for minutes.
type progress struct {
	stallTimeout time.Duration
	giveUp       func()

	mu            sync.Mutex
	timer         *time.Timer // runs while an acknowledgment is due
	due           time.Time   // when timer fires
	extensions    int         // consecutive timeout extensions
	sent, arrived uint64      // frame counts
	urgent        uint64      // number of the last frame that must be acknowledged
}

func newProgress(stallTimeout time.Duration, giveUp func()) *progress {
	p := &progress{stallTimeout: stallTimeout, giveUp: giveUp}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.timer = time.AfterFunc(stallTimeout, p.late)
	p.due = time.Now().Add(stallTimeout)
	return p
}

func (p *progress) expect() {
	p.due = time.Now().Add(p.stallTimeout)
	p.timer.Reset(p.stallTimeout)
}

// late handles a timeout. It abandons the stream unless this process was paused or
// starved, in which case the acknowledgment may be waiting to be read. A slow Gosched
// indicates starvation.
func (p *progress) late() {
	asked := time.Now()
	runtime.Gosched()
	turn := time.Since(asked)
	p.mu.Lock()
	extend := (turn > starvationDelay || time.Since(p.due) > pauseThreshold) && p.extensions < maxExtensions
	if extend {
		p.extensions++
		p.expect()
	}
	p.mu.Unlock()
	if !extend {
		p.giveUp()
	}
}

// sending records a frame that is about to be sent.
func (p *progress) sending(f *seatpb.Frame) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sent++
	if !urgent(f) && p.sent-p.arrived <= maxUnacked {
		return
	}
	if p.urgent <= p.arrived {
		p.expect()
	}
	p.urgent = p.sent
}

// closing starts the timeout for the peer to close its side of the stream.
func (p *progress) closing() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.expect()
}

// receipt records a cumulative acknowledgment and reports whether it is valid. A
// standalone acknowledgment must advance the count.
func (p *progress) receipt(frames uint64, alone bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case frames < p.arrived || frames > p.sent || alone && frames == p.arrived:
		return false
	case frames == p.arrived:
		return true
	}
	p.arrived, p.extensions = frames, 0
	if p.arrived >= p.urgent {
		p.timer.Stop()
	} else {
		p.expect()
	}
	return true
}

// heard reports whether any frame has been acknowledged.
func (p *progress) heard() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.arrived > 0
}

func (p *progress) stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.timer.Stop()
}
