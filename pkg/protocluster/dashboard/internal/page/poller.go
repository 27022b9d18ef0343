package page

import (
	"context"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// pollTimeout limits each call to a member.
const pollTimeout = 700 * time.Millisecond

// A poller polls one node's reporter and keeps the latest result.
type poller struct {
	link *survey.Link

	mu     sync.Mutex
	level  int // sampling level to request
	result pollResult
}

// A pollResult is the latest report from a node.
type pollResult struct {
	survey.Response

	asked  time.Time // when the report was requested
	sample *sample   // immutable
	level  int       // level at which the sample was requested
}

// A sample holds the sampled identities that a node hosts.
type sample struct {
	version uint64
	level   int
	hashes  []uint64
	names   []string             // parallel to hashes, or nil
	since   map[uint64]time.Time // when each hash was first seen
}

// run polls until ctx is done, pausing between polls.
func (p *poller) run(ctx context.Context, pause time.Duration) {
	defer p.link.Close()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		p.poll(ctx)
		timer.Reset(pause)
	}
}

func (p *poller) poll(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	request, level := p.request()
	began := time.Now()
	reply, err := p.link.Poll(ctx, request)
	p.mu.Lock()
	defer p.mu.Unlock()
	if err != nil {
		p.result.Err = err
		return
	}
	before := p.result
	p.result = pollResult{Reply: reply, Answered: time.Now(), asked: began,
		sample: before.sample, level: before.level}
	if reply.GetSample() != nil {
		p.result.sample, p.result.level = newSample(reply, before, time.Now()), level
	}
}

// request returns the next request. It includes the version of the cached sample, unless
// the level has changed.
func (p *poller) request() (request *dashboardpb.ReportRequest, level int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	request = &dashboardpb.ReportRequest{Level: uint32(p.level)}
	if s := p.result.sample; s != nil && p.result.level == p.level {
		request.System, request.Version = p.result.Reply.GetSystem(), s.version
	}
	return request, p.level
}

// newSample converts the sample in reply, carrying over first-seen times from before.
func newSample(reply *dashboardpb.ReportReply, before pollResult, now time.Time) *sample {
	from := reply.GetSample()
	s := &sample{version: from.GetVersion(), level: int(from.GetLevel()), hashes: from.GetHashes(), since: make(map[uint64]time.Time)}
	if len(from.GetNames()) == len(s.hashes) {
		s.names = from.GetNames()
	}
	sameProcess := before.sample != nil && before.Reply.GetSystem() == reply.GetSystem()
	for _, hash := range s.hashes {
		if sameProcess {
			if since, known := before.sample.since[hash]; known {
				s.since[hash] = since
				continue
			}
		}
		s.since[hash] = now
	}
	return s
}

// setLevel sets the minimum sampling level for future polls.
func (p *poller) setLevel(level int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.level = level
}

// last returns the latest result.
func (p *poller) last() pollResult {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.result
}
