package dashboard

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

const (
	// maxReplyBytes limits the reply to a command that another member has run.
	maxReplyBytes = 16 << 20
	// redialAfter is how long a connection may keep failing before it is replaced. A new
	// connection notices a healed partition sooner than TCP retransmission does.
	redialAfter = 2 * time.Second
)

// A link calls one node's reporter. It is safe for concurrent use.
type link struct {
	address string
	self    *Reporter // set for the local node, which is called directly
	node    *cluster.Cluster
	token   string

	mu    sync.Mutex
	conn  *grpc.ClientConn // nil until dialed
	fresh time.Time        // time of the dial or the last successful poll
}

// newLink returns a link from node, whose reporter is local, to the reporter at address. It dials when it is first used.
func newLink(node *cluster.Cluster, address string, local *Reporter, token string) *link {
	l := &link{address: address, node: node, token: token}
	if address == node.System().Address() {
		l.self = local
	}
	return l
}

// clone returns a link to the same reporter that has its own connection.
func (l *link) clone() *link {
	return &link{address: l.address, self: l.self, node: l.node, token: l.token}
}

// isLocal reports whether l leads to the node's own reporter.
func (l *link) isLocal() bool { return l.self != nil }

func (l *link) close() {
	l.mu.Lock()
	conn := l.conn
	l.conn = nil
	l.mu.Unlock()
	if conn != nil {
		_ = conn.Close()
	}
}

// poll requests one of a series of reports. After a failure, it prepares the connection for the next one.
func (l *link) poll(ctx context.Context, request *dashboardpb.ReportRequest) (*dashboardpb.ReportReply, error) {
	reply, err := l.report(ctx, request)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		l.revive()
		return nil, err
	}
	l.fresh = time.Now()
	return reply, nil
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

func (l *link) ask(ctx context.Context, request *dashboardpb.AskRequest) (*dashboardpb.AskReply, error) {
	client, err := l.client()
	if err != nil {
		return nil, err
	}
	return client.Ask(l.withToken(ctx), request, grpc.MaxCallRecvMsgSize(maxReplyBytes))
}

func (l *link) active(ctx context.Context, request *dashboardpb.AskRequest) (names []string, err error) {
	if l.self != nil {
		return l.self.active(request), nil
	}
	reply, err := l.ask(ctx, request)
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(reply.GetJson(), &names)
	return names, err
}

func (l *link) hottest(ctx context.Context, limit int) (*dashboardpb.HottestReply, error) {
	if l.self != nil {
		return l.self.hottest(ctx, limit), nil
	}
	client, err := l.client()
	if err != nil {
		return nil, err
	}
	return client.Hottest(l.withToken(ctx), &dashboardpb.HottestRequest{Limit: uint32(limit)})
}

func (l *link) warnings(ctx context.Context) (*dashboardpb.TroublesReply, error) {
	if l.self != nil {
		return l.self.recentWarnings(), nil
	}
	client, err := l.client()
	if err != nil {
		return nil, err
	}
	return client.Troubles(l.withToken(ctx), new(dashboardpb.TroublesRequest))
}

// destinations asks the member where its identities would move if it left, and returns their numbers by address.
func (l *link) destinations(ctx context.Context) (map[string]uint64, error) {
	if l.self != nil {
		destinations, _ := l.self.destinations(ctx)
		return destinations, nil
	}
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	client, err := l.client()
	if err != nil {
		return nil, err
	}
	reply, err := client.Heirs(l.withToken(ctx), new(dashboardpb.HeirsRequest))
	if err != nil {
		return nil, errors.New(status.Convert(err).Message())
	}
	return reply.GetHeirs(), nil
}

// leave tells the member to leave.
func (l *link) leave(ctx context.Context) error {
	if l.self != nil {
		return l.self.leave()
	}
	client, err := l.client()
	if err != nil {
		return err
	}
	_, err = client.Leave(l.withToken(ctx), new(dashboardpb.LeaveRequest))
	return err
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
