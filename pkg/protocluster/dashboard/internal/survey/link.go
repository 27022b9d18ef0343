package survey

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
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/reporter"
	"github.com/protocluster/workshop/pkg/protocluster/internal/dialing"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

const (
	// maxReplyBytes limits the reply to a command that another member has run.
	maxReplyBytes = 16 << 20
	// redialAfter is how long a connection may keep failing before it is replaced. A new
	// connection notices a healed partition sooner than TCP retransmission does.
	redialAfter = 2 * time.Second
)

// A Link calls one node's reporter. It is safe for concurrent use.
type Link struct {
	Address string
	self    *reporter.Reporter // set for the local node, which is called directly
	node    *cluster.Cluster
	token   string

	attempts dialing.Attempts

	mu    sync.Mutex
	conn  *grpc.ClientConn // nil until dialed
	fresh time.Time        // time of the dial or the last successful poll
}

// NewLink returns a link from node, whose reporter is local, to the reporter at address. It dials when it is first used.
func NewLink(node *cluster.Cluster, address string, local *reporter.Reporter, token string) *Link {
	l := &Link{Address: address, node: node, token: token}
	if address == node.System().Address() {
		l.self = local
	}
	return l
}

// Clone returns a link to the same reporter that has its own connection.
func (l *Link) Clone() *Link {
	return &Link{Address: l.Address, self: l.self, node: l.node, token: l.token}
}

// IsLocal reports whether l leads to the node's own reporter.
func (l *Link) IsLocal() bool { return l.self != nil }

// Close closes the connection, if there is one.
func (l *Link) Close() {
	l.mu.Lock()
	conn := l.conn
	l.conn = nil
	l.mu.Unlock()
	if conn != nil {
		_ = conn.Close()
	}
	l.attempts.Close()
}

// Poll requests one of a series of reports. After a failure, it prepares the connection for the next one.
func (l *Link) Poll(ctx context.Context, request *dashboardpb.ReportRequest) (*dashboardpb.ReportReply, error) {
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
func (l *Link) revive() {
	switch {
	case l.conn == nil:
	case time.Since(l.fresh) < redialAfter:
		l.conn.ResetConnectBackoff()
	default:
		_ = l.conn.Close()
		l.conn = nil
	}
}

func (l *Link) report(ctx context.Context, request *dashboardpb.ReportRequest) (*dashboardpb.ReportReply, error) {
	if l.self != nil {
		return l.self.Report(l.node, request), nil
	}
	client, err := l.client(ctx)
	if err != nil {
		return nil, err
	}
	return client.Report(l.withToken(ctx), request)
}

func (l *Link) find(ctx context.Context, request *dashboardpb.FindRequest) (*dashboardpb.FindReply, error) {
	if l.self != nil {
		return l.self.Find(request), nil
	}
	client, err := l.client(ctx)
	if err != nil {
		return nil, err
	}
	return client.Find(l.withToken(ctx), request)
}

// Ask runs an admin command on the member. It uses gRPC even if the link is local.
func (l *Link) Ask(ctx context.Context, request *dashboardpb.AskRequest) (*dashboardpb.AskReply, error) {
	client, err := l.client(ctx)
	if err != nil {
		return nil, err
	}
	return client.Ask(l.withToken(ctx), request, grpc.MaxCallRecvMsgSize(maxReplyBytes))
}

// Active returns a page of the names of the member's activations.
func (l *Link) Active(ctx context.Context, request *dashboardpb.AskRequest) (names []string, err error) {
	if l.self != nil {
		return l.self.Active(request), nil
	}
	reply, err := l.Ask(ctx, request)
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(reply.GetJson(), &names)
	return names, err
}

// Hottest returns the member's busiest identities, which take a second to measure.
func (l *Link) Hottest(ctx context.Context, limit int) (*dashboardpb.HottestReply, error) {
	if l.self != nil {
		return l.self.Hottest(ctx, limit), nil
	}
	client, err := l.client(ctx)
	if err != nil {
		return nil, err
	}
	return client.Hottest(l.withToken(ctx), &dashboardpb.HottestRequest{Limit: uint32(limit)})
}

// Warnings returns the member's recent warnings.
func (l *Link) Warnings(ctx context.Context) (*dashboardpb.TroublesReply, error) {
	if l.self != nil {
		return l.self.RecentWarnings(), nil
	}
	client, err := l.client(ctx)
	if err != nil {
		return nil, err
	}
	return client.Troubles(l.withToken(ctx), new(dashboardpb.TroublesRequest))
}

// Destinations asks the member where its identities would move if it left, and how long that may take.
func (l *Link) Destinations(ctx context.Context) (*dashboardpb.HeirsReply, error) {
	if l.self != nil {
		destinations, _ := l.self.Destinations(ctx)
		return &dashboardpb.HeirsReply{Heirs: destinations, DrainTime: int64(l.self.DrainTime())}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	client, err := l.client(ctx)
	if err != nil {
		return nil, err
	}
	reply, err := client.Heirs(l.withToken(ctx), new(dashboardpb.HeirsRequest))
	if err != nil {
		return nil, errors.New(status.Convert(err).Message())
	}
	return reply, nil
}

// Leave tells the member to leave.
func (l *Link) Leave(ctx context.Context) error {
	if l.self != nil {
		return l.self.Leave()
	}
	client, err := l.client(ctx)
	if err != nil {
		return err
	}
	_, err = client.Leave(l.withToken(ctx), new(dashboardpb.LeaveRequest))
	return err
}

// withToken adds the token to outgoing calls.
func (l *Link) withToken(ctx context.Context) context.Context {
	if l.token == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, reporter.TokenHeader, l.token)
}

// client returns a client for the member's reporter, on a dedicated connection.
func (l *Link) client(ctx context.Context) (dashboardpb.ReporterClient, error) {
	l.mu.Lock()
	conn := l.conn
	l.mu.Unlock()
	if conn != nil {
		return dashboardpb.NewReporterClient(conn), nil
	}

	remote := l.node.Remote()
	if remote == nil {
		return nil, cluster.ErrNotJoined
	}
	conn, err := l.attempts.Connect(ctx, l.Address, remote.Dial)
	if err != nil {
		return nil, err
	}
	return dashboardpb.NewReporterClient(l.adopt(conn)), nil
}

// adopt makes conn the link's connection and returns it. If a concurrent call was faster, it returns that one instead.
func (l *Link) adopt(conn *grpc.ClientConn) *grpc.ClientConn {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.conn != nil {
		_ = conn.Close()
		return l.conn
	}
	l.conn, l.fresh = conn, time.Now()
	return conn
}
