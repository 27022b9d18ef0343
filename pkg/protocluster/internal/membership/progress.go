package membership

import (
	"runtime"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/seatpb"
)

const (
	// tardy is the timer delay that indicates that this process was paused.
	tardy = 50 * time.Millisecond
	// hop is the scheduling delay that indicates CPU starvation. A frame and its
	// acknowledgment are scheduled about a dozen times.
	hop = tardy / 10
	// forgiving is how many times in a row such a delay extends the timeout. Redialing is
	// the most expensive thing a starved process could do.
	forgiving = 4
	// unanswered is how many non-urgent frames may be unacknowledged. The receiver
	// acknowledges after half that many.
	unanswered = maxQueue
)

// pressing reports whether f must be acknowledged immediately. The exceptions are an idle
// renewal and a grant, which is not worth an extra frame because the member will renew
// again anyway.
func pressing(f *seatpb.Frame) bool { return f.GetGrant() == nil && !f.GetRenew().GetIdle() }

// progress detects a stalled stream. Connections must be established, and frames
// acknowledged, within a timeout. TCP alone would keep retrying for minutes.
type progress struct {
	patience time.Duration
	giveUp   func()

	mu            sync.Mutex
	timer         *time.Timer // runs while an acknowledgment is due
	due           time.Time   // when timer fires
	forgiven      int         // consecutive timeout extensions
	sent, arrived uint64      // frame counts
	pressing      uint64      // number of the last frame that must be acknowledged
}

func newProgress(patience time.Duration, giveUp func()) *progress {
	p := &progress{patience: patience, giveUp: giveUp}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.timer = time.AfterFunc(patience, p.late)
	p.due = time.Now().Add(patience)
	return p
}

func (p *progress) expect() {
	p.due = time.Now().Add(p.patience)
	p.timer.Reset(p.patience)
}

// late handles a timeout. It abandons the stream unless this process was paused or
// starved, in which case the acknowledgment may be waiting to be read. A slow Gosched
// indicates starvation.
func (p *progress) late() {
	asked := time.Now()
	runtime.Gosched()
	turn := time.Since(asked)
	p.mu.Lock()
	forgive := (turn > hop || time.Since(p.due) > tardy) && p.forgiven < forgiving
	if forgive {
		p.forgiven++
		p.expect()
	}
	p.mu.Unlock()
	if !forgive {
		p.giveUp()
	}
}

// sending records a frame that is about to be sent.
func (p *progress) sending(f *seatpb.Frame) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sent++
	if !pressing(f) && p.sent-p.arrived <= unanswered {
		return
	}
	if p.pressing <= p.arrived {
		p.expect()
	}
	p.pressing = p.sent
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
	p.arrived, p.forgiven = frames, 0
	if p.arrived >= p.pressing {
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
