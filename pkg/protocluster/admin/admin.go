package admin

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"strings"
	"time"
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

const (
	// queryTimeout is the default for -timeout.
	queryTimeout = 15 * time.Second
	// drainTimeout is the default for -timeout when draining a member.
	drainTimeout = time.Minute
	tokenHeader  = "protocluster-dashboard-token"
)

const usage = `%[1]s inspects and controls a running cluster.

  %[1]s members                list the members and their status
  %[1]s where KIND/IDENTITY    show where an identity is hosted, and why
  %[1]s drain -dry-run MEMBER  show what would move if a member left
  %[1]s drain MEMBER           make a member leave, and wait until it has
  %[1]s failures               show the members' recent warnings
  %[1]s hot                    list the busiest identities
  %[1]s reminders              list the reminders that are due next
  %[1]s parked                 list the parked outbox messages
  %[1]s retry ID               deliver a parked message again
  %[1]s drop ID                delete a parked message without delivering it

`

// Run executes the command in args and writes the result to out, as text or, with -json,
// as JSON. If args is empty or requests help, Run writes the usage to out and returns
// [flag.ErrHelp].
//
// Run waits up to 15 seconds for the result, or one minute for a drain. The -timeout flag
// overrides both.
func Run(ctx context.Context, c Config, args []string, out io.Writer) error {
	q, err := c.parse(args, out)
	if err != nil {
		return err
	}
	if c.Address == "" {
		return errors.New("admin: no address to connect to; set Config.Address to host:port of any node")
	}
	ctx, cancel := context.WithTimeout(ctx, q.timeout)
	defer cancel()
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
	reply, err := dashboardpb.NewReporterClient(conn).Ask(ctx, &q.AskRequest)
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

// maxReplyBytes limits the size of a reply. The largest is the list of 1,000 members.
const maxReplyBytes = 16 << 20

// An invocation is a parsed command line.
type invocation struct {
	dashboardpb.AskRequest

	json    bool
	timeout time.Duration
}

// parse parses a command line. Flags may come before or after the arguments.
func (c Config) parse(args []string, out io.Writer) (*invocation, error) {
	command := c.Command
	if command == "" {
		command = "admin"
	}
	q := new(invocation)
	flags := flag.NewFlagSet(command, flag.ContinueOnError)
	flags.SetOutput(out)
	flags.Usage = func() {
		fmt.Fprintf(out, usage, command)
		flags.PrintDefaults()
	}
	flags.BoolVar(&q.json, "json", false, "print the result as JSON")
	flags.DurationVar(&q.timeout, "timeout", 0, "maximum `time` to wait for the result (default 15s, or 1m for drain)")
	dry := flags.Bool("dry-run", false, "with drain, show what would move without draining the member")
	limit := flags.Uint("limit", 0, "with hot, reminders and parked, the maximum `number` of rows (default 20, at most 1000)")
	var words []string
	for {
		if err := flags.Parse(args); err != nil {
			return nil, err
		}
		if flags.NArg() == 0 {
			break
		}
		words, args = append(words, flags.Arg(0)), flags.Args()[1:]
	}
	if len(words) == 0 {
		flags.Usage()
		return nil, flag.ErrHelp
	}
	if err := q.setCommand(command, words, *dry); err != nil {
		return nil, err
	}
	q.Limit = uint32(min(*limit, math.MaxUint32))
	if q.timeout <= 0 {
		q.timeout = q.defaultTimeout()
	}
	return q, nil
}

// setCommand validates the command and its argument, and stores them in q.
func (q *invocation) setCommand(program string, words []string, dryRun bool) error {
	name, args := words[0], words[1:]
	var argument string
	switch name {
	case "members", "failures", "hot", "reminders", "parked":
	case "where":
		argument = "KIND/IDENTITY, such as user/123"
	case "drain":
		argument, q.Do = "a member's name, address or ID", !dryRun
	case "retry", "drop":
		argument, q.Do = "the ID of a parked message", true
	default:
		return fmt.Errorf("admin: unknown command %q; see %s -help", name, program)
	}
	switch {
	case dryRun && name != "drain":
		return errors.New("admin: -dry-run applies only to drain")
	case argument == "" && len(args) > 0:
		return fmt.Errorf("admin: unexpected argument %q after %s; see %s -help", strings.Join(args, " "), name, program)
	case argument != "" && len(args) != 1:
		return fmt.Errorf("admin: %s requires %s", name, argument)
	}
	q.Question, q.About = name, strings.Join(args, "")
	return nil
}

func (q *invocation) drains() bool { return q.GetQuestion() == "drain" && q.GetDo() }

func (q *invocation) defaultTimeout() time.Duration {
	if q.drains() {
		return drainTimeout
	}
	return queryTimeout
}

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
