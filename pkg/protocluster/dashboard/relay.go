package dashboard

import (
	"context"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// maxReplyBytes limits the reply to a command that another member has run.
const maxReplyBytes = 16 << 20

// relayed is the result of a command that another member has run.
type relayed struct{ reply *dashboardpb.AskReply }

func (r relayed) String() string { return r.reply.GetText() }

// MarshalJSON implements json.Marshaler.
func (r relayed) MarshalJSON() ([]byte, error) { return r.reply.GetJson(), nil }

// relay passes a command to a member that hosts kind, and therefore has its database.
func (s *snapshot) relay(ctx context.Context, view *cluster.View, kind string, request *dashboardpb.AskRequest) (result, error) {
	for _, l := range s.links {
		host, _ := view.At(l.address)
		if m, _ := s.member(l.address); l.self != nil || !m.Answers || !slices.Contains(host.Kinds, kind) {
			continue
		}
		reply, err := l.ask(ctx, request)
		if err != nil {
			return nil, status.Errorf(codes.FailedPrecondition, "the command failed on %s, which hosts kind %s: %s",
				s.name(l.address), shorten(kind), status.Convert(err).Message())
		}
		return relayed{reply}, nil
	}
	return nil, status.Errorf(codes.FailedPrecondition, "no member that hosts kind %s is responding", shorten(kind))
}

func (l *link) ask(ctx context.Context, request *dashboardpb.AskRequest) (*dashboardpb.AskReply, error) {
	client, err := l.client()
	if err != nil {
		return nil, err
	}
	return client.Ask(l.withToken(ctx), request, grpc.MaxCallRecvMsgSize(maxReplyBytes))
}
