package dashboard

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

const (
	// pollTimeout limits each call to a member.
	pollTimeout = 700 * time.Millisecond
	// silenceLimit is how long a member can go without responding before the dashboard
	// reports it. A refused connection is reported immediately.
	silenceLimit = time.Second
	// redialAfter is how long a connection may keep failing before it is replaced. A new
	// connection notices a healed partition sooner than TCP retransmission does.
	redialAfter = 2 * time.Second
)

// A link polls one node's reporter and keeps the latest result.
type link struct {
	address string
	self    *Reporter // set for the local node, which is called directly
	node    *cluster.Cluster
	token   string

	mu     sync.Mutex
	level  int // sampling level to request
	result pollResult
	conn   *grpc.ClientConn // nil until dialed
	fresh  time.Time        // time of the dial or the last successful call
}

// A pollResult is the latest report from a node.
type pollResult struct {
	reply    *dashboardpb.ReportReply // nil before the first response
	asked    time.Time                // when the report was requested
	answered time.Time                // when it arrived
	waited   time.Time                // when the wait for the next report began; set by the composer
	err      error                    // error from the last poll, if it failed
	sample   *sample                  // immutable
	level    int                      // level at which the sample was requested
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
func (l *link) run(ctx context.Context, pause time.Duration) {
	defer l.close()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		l.poll(ctx)
		timer.Reset(pause)
	}
}

func (l *link) close() {
	l.mu.Lock()
	conn := l.conn
	l.conn = nil
	l.mu.Unlock()
	if conn != nil {
		_ = conn.Close()
	}
}

func (l *link) poll(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	request, level := l.request()
	began := time.Now()
	reply, err := l.report(ctx, request)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		l.result.err = err
		l.revive()
		return
	}
	before := l.result
	l.fresh = time.Now()
	l.result = pollResult{reply: reply, asked: began, answered: time.Now(), sample: before.sample, level: before.level}
	if reply.GetSample() != nil {
		l.result.sample, l.result.level = newSample(reply, before, time.Now()), level
	}
}

// revive prepares the connection for the next poll after a failure. The caller must hold
// l.mu.
func (l *link) revive() {
	switch {
	case l.conn == nil:
	case time.Since(l.fresh) < redialAfter:
		l.conn.ResetConnectBackoff()
	default:
		_ = l.conn.Close()
		l.conn = nil
	}
}

// request returns the next request. It includes the version of the cached sample, unless
// the level has changed.
func (l *link) request() (request *dashboardpb.ReportRequest, level int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	request = &dashboardpb.ReportRequest{Level: uint32(l.level)}
	if s := l.result.sample; s != nil && l.result.level == l.level {
		request.System, request.Version = l.result.reply.GetSystem(), s.version
	}
	return request, l.level
}

// newSample converts the sample in reply, carrying over first-seen times from before.
func newSample(reply *dashboardpb.ReportReply, before pollResult, now time.Time) *sample {
	from := reply.GetSample()
	s := &sample{version: from.GetVersion(), level: int(from.GetLevel()), hashes: from.GetHashes(), since: make(map[uint64]time.Time)}
	if len(from.GetNames()) == len(s.hashes) {
		s.names = from.GetNames()
	}
	sameProcess := before.sample != nil && before.reply.GetSystem() == reply.GetSystem()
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

func (l *link) report(ctx context.Context, request *dashboardpb.ReportRequest) (*dashboardpb.ReportReply, error) {
	if l.self != nil {
		return l.self.report(l.node, request), nil
	}
	client, err := l.client()
	if err != nil {
		return nil, err
	}
	return client.Report(l.withToken(ctx), request)
}

func (l *link) find(ctx context.Context, request *dashboardpb.FindRequest) (*dashboardpb.FindReply, error) {
	if l.self != nil {
		return l.self.find(request), nil
	}
	client, err := l.client()
	if err != nil {
		return nil, err
	}
	return client.Find(l.withToken(ctx), request)
}

// withToken adds the token to outgoing calls.
func (l *link) withToken(ctx context.Context) context.Context {
	if l.token == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, tokenHeader, l.token)
}

// client returns a client for the member's reporter, on a dedicated connection.
func (l *link) client() (dashboardpb.ReporterClient, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.conn == nil {
		remote := l.node.Remote()
		if remote == nil {
			return nil, cluster.ErrNotJoined
		}
		conn, err := remote.Dial(l.address)
		if err != nil {
			return nil, err
		}
		l.conn, l.fresh = conn, time.Now()
	}
	return dashboardpb.NewReporterClient(l.conn), nil
}

// setLevel sets the minimum sampling level for future polls.
func (l *link) setLevel(level int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.level = level
}

// last returns the latest result.
func (l *link) last() pollResult {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.result
}
