package admin_test

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"github.com/protocluster/workshop/pkg/protocluster/admin"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// silent is a reporter that never responds.
type silent struct {
	dashboardpb.UnimplementedReporterServer
}

func (silent) Ask(ctx context.Context, _ *dashboardpb.AskRequest) (*dashboardpb.AskReply, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// A drain can continue after the command times out, and the error must say so.
func TestRun_Timeout(t *testing.T) {
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	dashboardpb.RegisterReporterServer(server, silent{})
	served := make(chan error, 1)
	go func() { served <- server.Serve(l) }()
	defer func() {
		server.Stop()
		if err := <-served; err != nil {
			t.Error(err)
		}
	}()
	const hint = "the drain may have started, so check with the members command"
	for command, warns := range map[string]bool{"drain m2": true, "drain -dry-run m2": false, "members": false} {
		args := append(strings.Fields(command), "-timeout", "100ms")
		err := admin.Run(t.Context(), admin.Config{Address: l.Addr().String()}, args, io.Discard)
		if !errors.Is(err, context.DeadlineExceeded) || strings.Contains(err.Error(), hint) != warns {
			t.Errorf("%s: got %v, want a timeout (containing %q: %t)", command, err, hint, warns)
		}
	}
}

// A flag that is ignored could make a command change more than intended.
func TestRun_RejectsMisplacedFlags(t *testing.T) {
	for command, want := range map[string]string{
		"retry":                 "retry requires the ID of a parked message, or -all",
		"retry -all A1":         `unexpected argument "A1" after retry -all`,
		"retry -all -to=":       "-to is empty",
		"retry A1 -dry-run":     "-dry-run applies only to drain",
		"retry -all -kind user": "-kind applies only to drop",
		"drop -kind user -to a": "-to applies only to messages, parked and retry -all",
		"drop A1 -all":          "-all applies only to retry",
		"hot -after x":          "-after applies only to",
		"inspect user/\xff":     "not valid UTF-8",
	} {
		err := admin.Run(t.Context(), admin.Config{}, strings.Fields(command), io.Discard)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error containing %q", command, err, want)
		}
	}
}
