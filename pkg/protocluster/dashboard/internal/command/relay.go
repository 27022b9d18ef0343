package command

import (
	"context"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// relayed is the result of a command that another member has run.
type relayed struct{ reply *dashboardpb.AskReply }

func (r relayed) String() string { return r.reply.GetText() }

// MarshalJSON implements json.Marshaler.
func (r relayed) MarshalJSON() ([]byte, error) { return r.reply.GetJson(), nil }

// relay passes a command to a member that hosts kind, and therefore has its database.
func (c *Commands) relay(ctx context.Context, now *survey.Snapshot, kind string, request *dashboardpb.AskRequest) (result, error) {
	view := c.reporter.Node().View()
	for _, l := range now.Links {
		host, _ := view.At(l.Address)
		if m, _ := now.Member(l.Address); l.IsLocal() || !m.Answers || !slices.Contains(host.Kinds, kind) {
			continue
		}
		reply, err := l.Ask(ctx, request)
		if err != nil {
			return nil, status.Errorf(codes.FailedPrecondition, "the command failed on %s, which hosts kind %s: %s",
				now.Name(l.Address), display.Shorten(kind), status.Convert(err).Message())
		}
		return relayed{reply}, nil
	}
	return nil, status.Errorf(codes.FailedPrecondition, "no member that hosts kind %s is responding", display.Shorten(kind))
}
