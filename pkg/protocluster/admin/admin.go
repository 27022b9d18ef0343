package admin

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// Config specifies the node to query and how to connect to it.
type Config struct {
	// Address is the node's cluster address, as host:port. It is required.
	Address string
	// TLS holds the client certificate and the trusted CAs, as in the node's
	// remote.Config. If it is nil, the connection is not encrypted.
	TLS *tls.Config
	// Token must match the node's dashboard.ReporterConfig.Token, if that is set.
	Token string
	// Command is the program name shown in help text. The default is "admin".
	Command string
}

const tokenHeader = "protocluster-dashboard-token"

// Run executes the command in args and writes the result to out, as text or, with -json,
// as JSON. If args is empty or requests help, Run writes the usage to out and returns
// [flag.ErrHelp].
//
// Run waits up to 15 seconds for the result, the member's drain time plus one minute for a drain,
// and ten minutes to retry or drop calls in bulk. The -timeout flag overrides these.
func Run(ctx context.Context, c Config, args []string, out io.Writer) error {
	q, err := c.parse(args, out)
	if err != nil {
		return err
	}
	if c.Address == "" {
		return errors.New("admin: no address to connect to; set Config.Address to host:port of any node")
	}
	secure := insecure.NewCredentials()
	if c.TLS != nil {
		secure = credentials.NewTLS(c.TLS)
	}
	conn, err := grpc.NewClient("passthrough:///"+c.Address, grpc.WithTransportCredentials(secure), grpc.WithNoProxy(),
		grpc.WithDisableServiceConfig(), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxReplyBytes)))
	if err != nil {
		return fmt.Errorf("admin: connect to %s: %w", c.Address, err)
	}
	defer conn.Close()
	if c.Token != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, tokenHeader, c.Token)
	}
	node := dashboardpb.NewReporterClient(conn)
	ctx, cancel := context.WithTimeout(ctx, q.chooseTimeout(ctx, node))
	defer cancel()
	reply, err := node.Ask(ctx, &q.AskRequest)
	if err != nil {
		return c.explain(err, q.drains())
	}
	text := reply.GetText()
	if q.json {
		text = string(reply.GetJson()) + "\n"
	}
	_, err = io.WriteString(out, escape(text))
	return err
}

// escape replaces control characters other than newline with \u escapes, which
// are also valid in JSON strings. Replies contain identities chosen by untrusted
// callers, and those must not be able to control the operator's terminal.
func escape(text string) string {
	var b strings.Builder
	for _, r := range text {
		if r != '\n' && unicode.In(r, unicode.Cc, unicode.Bidi_Control) {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// maxReplyBytes limits the size of a reply. The largest are lists of 1,000 rows.
const maxReplyBytes = 16 << 20

// explain converts a gRPC error to one that suggests a fix. The drains argument reports
// whether the command may have started a drain.
func (c Config) explain(err error, drains bool) error {
	st := status.New(status.Code(err), escape(status.Convert(err).Message()))
	switch st.Code() {
	case codes.Unavailable:
		hint := "check that a member is running there, and whether it requires TLS"
		if c.TLS != nil {
			hint = "check that a member is running there, and that its certificate is valid for that host and signed by a trusted CA"
		}
		return fmt.Errorf("admin: cannot reach %s; %s (%s)", c.Address, hint, st.Message())
	case codes.Unimplemented:
		return fmt.Errorf("admin: the node at %s does not support this command; it has no reporter or runs an older version (%s)",
			c.Address, st.Message())
	case codes.Unauthenticated:
		return fmt.Errorf("admin: %s requires a token, and the token is missing or wrong", c.Address)
	case codes.DeadlineExceeded:
		hint := "increase -timeout"
		if drains {
			hint += "; the drain may have started, so check with the members command"
		}
		return fmt.Errorf("admin: %s did not respond in time: %s; %s: %w", c.Address, st.Message(), hint, context.DeadlineExceeded)
	}
	return fmt.Errorf("admin: %s", st.Message())
}
