package admin

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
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

// Config says which node is asked, and how. Zero fields mean the defaults.
type Config struct {
	// Address is where other nodes reach the one to ask, host:port.
	Address string
	// TLS is what is shown to the node and who is trusted, as in its own
	// remote.Config; nil means that its connections are plain.
	TLS *tls.Config
	// Token is what the node's dashboard.ReporterConfig asks for; "" means nothing.
	Token string
	// Command is how the usage calls the program; "" means "admin".
	Command string
}

const (
	// patience bounds a question, unless -timeout says more.
	patience = 15 * time.Second
	// departure is how long a member may take to leave, unless -timeout says more.
	departure   = time.Minute
	tokenHeader = "protocluster-dashboard-token"
)

const usage = `%[1]s asks a running cluster.

  %[1]s members                who is in it, and how they are
  %[1]s where KIND/IDENTITY    where an identity lives, and why
  %[1]s drain -dry-run MEMBER  what moves if a member leaves
  %[1]s drain MEMBER           have it leave, and wait until it has
  %[1]s failures               what the members warned of last

`

// Run asks a question that args have, with its flags, and writes the answer to out: for
// people or, with -json, for programs. Help goes to out as well, and the error is
// flag.ErrHelp. It blocks until the answer is there, for seconds at most; while a member
// leaves, for a minute or what -timeout says.
func Run(ctx context.Context, c Config, args []string, out io.Writer) error {
	q, err := c.parse(args, out)
	if err != nil {
		return err
	}
	if c.Address == "" {
		return errors.New("admin: whom to ask? set Config.Address to host:port of any node")
	}
	ctx, cancel := context.WithTimeout(ctx, q.timeout)
	defer cancel()
	secure := insecure.NewCredentials()
	if c.TLS != nil {
		secure = credentials.NewTLS(c.TLS)
	}
	conn, err := grpc.NewClient("passthrough:///"+c.Address, grpc.WithTransportCredentials(secure), grpc.WithNoProxy(),
		grpc.WithDisableServiceConfig(), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(mostAnswer)))
	if err != nil {
		return fmt.Errorf("admin: ask %s: %w", c.Address, err)
	}
	defer conn.Close()
	if c.Token != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, tokenHeader, c.Token)
	}
	reply, err := dashboardpb.NewReporterClient(conn).Ask(ctx, &q.AskRequest)
	if err != nil {
		return c.explain(err, q.GetDo())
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

// mostAnswer bounds an answer, of which that about a thousand members is the longest.
const mostAnswer = 16 << 20

// question is what a command line asks.
type question struct {
	dashboardpb.AskRequest

	json    bool
	timeout time.Duration
}

// parse reads flags and words in any order.
func (c Config) parse(args []string, out io.Writer) (*question, error) {
	command := c.Command
	if command == "" {
		command = "admin"
	}
	q := new(question)
	flags := flag.NewFlagSet(command, flag.ContinueOnError)
	flags.SetOutput(out)
	flags.Usage = func() {
		fmt.Fprintf(out, usage, command)
		flags.PrintDefaults()
	}
	flags.BoolVar(&q.json, "json", false, "answer as JSON, for programs")
	flags.DurationVar(&q.timeout, "timeout", 0, "longest `time` to wait for the answer; default: 15s, and 1m for a member that leaves")
	dry := flags.Bool("dry-run", false, "of drain: only say what would move")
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
	q.Question, words = words[0], words[1:]
	about := map[string]string{"where": "KIND/IDENTITY, such as user/123", "drain": "the name, address or id of a member"}[q.GetQuestion()]
	switch {
	case len(words) == 1 && about != "":
		q.About = words[0]
	case about != "":
		return nil, fmt.Errorf("admin: %s takes %s", q.GetQuestion(), about)
	case len(words) > 0:
		return nil, fmt.Errorf("admin: unexpected %q after %s; see %s -help", strings.Join(words, " "), q.GetQuestion(), command)
	case q.GetQuestion() != "members" && q.GetQuestion() != "failures":
		return nil, fmt.Errorf("admin: %q is no question; ask for members, where, drain or failures, see %s -help",
			q.GetQuestion(), command)
	}
	if *dry && q.GetQuestion() != "drain" {
		return nil, errors.New("admin: -dry-run is about drain; all else changes nothing anyway")
	}
	q.Do = q.GetQuestion() == "drain" && !*dry
	if q.timeout <= 0 {
		q.timeout = q.usual()
	}
	return q, nil
}

// usual is how long an answer may take, unless somebody says so.
func (q *question) usual() time.Duration {
	if q.GetDo() {
		return departure
	}
	return patience
}

// explain says what can be done about an error; drains tells whether a member was to leave.
func (c Config) explain(err error, drains bool) error {
	said := status.New(status.Code(err), escape(status.Convert(err).Message()))
	switch said.Code() {
	case codes.Unavailable:
		hint := "is a member there, and does it take TLS?"
		if c.TLS != nil {
			hint = "is a member there, and is its certificate for that host, from an authority that is trusted here?"
		}
		return fmt.Errorf("admin: %s does not answer; %s (%s)", c.Address, hint, said.Message())
	case codes.Unimplemented:
		return fmt.Errorf("admin: the node at %s does not answer that; it has no reporter, or is of an earlier version (%s)",
			c.Address, said.Message())
	case codes.Unauthenticated:
		return fmt.Errorf("admin: %s asks for a token, and another one than was shown", c.Address)
	case codes.DeadlineExceeded:
		hint := "give it more with -timeout"
		if drains {
			hint += "; the member may have been told to leave; ask for members"
		}
		return fmt.Errorf("admin: %s has not answered in time: %s; %s: %w", c.Address, said.Message(), hint, context.DeadlineExceeded)
	}
	return fmt.Errorf("admin: %s", said.Message())
}
