package wiring_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"syscall"
	"time"

	wiring "github.com/protocluster/workshop/chapters/chapter4/20_wiring"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// The lesson says "any error", so the tests draw from these pools whatever a solution might treat specially.

// doubtful has errors that don't wrap actor.ErrNotDelivered, although some sound as if they did.
var doubtful = []error{
	errLost,
	io.EOF,
	io.ErrUnexpectedEOF,
	io.ErrClosedPipe,
	net.ErrClosed,
	context.Canceled,
	context.DeadlineExceeded,
	fmt.Errorf("the connection timed out: %w", context.DeadlineExceeded),
	connectionError("dial", syscall.ECONNREFUSED),
	connectionError("dial", syscall.EHOSTUNREACH),
	connectionError("dial", syscall.ENETUNREACH),
	connectionError("write", syscall.EPIPE),
	connectionError("read", syscall.ECONNRESET),
	connectionError("read", syscall.ECONNABORTED),
	connectionError("read", syscall.ETIMEDOUT),
	&net.OpError{Op: "read", Net: "tcp", Err: os.ErrDeadlineExceeded},
	&net.DNSError{Name: "n2", Err: "no such host", IsNotFound: true},
	&net.DNSError{Name: "n2", Err: "server misbehaving", IsTemporary: true},
	errors.New(actor.ErrNotDelivered.Error()),
	errors.New("unavailable: refused, please retry"),
	actor.ErrUnknownOutcome,
	fmt.Errorf("no reply: %w", actor.ErrUnknownOutcome),
	actor.ErrNameTaken,
	&actor.RejectedError{Reason: errLost, RetryAfter: retryAfter},
	&actor.ReplyError{Err: errLost},
	&actor.PanicError{Value: "nil map"},
	cluster.ErrNotJoined,
	cluster.ErrStranded,
}

const retryAfter = 100 * time.Millisecond

func connectionError(op string, errno syscall.Errno) error {
	return &net.OpError{Op: op, Net: "tcp", Err: os.NewSyscallError(op, errno)}
}

// undeliverable has errors that wrap actor.ErrNotDelivered, although some sound final or doubtful.
var undeliverable = slices.Concat([]error{
	actor.ErrNotDelivered,
	actor.ErrNoActor,
	actor.ErrStopped,
	actor.ErrMailboxFull,
	actor.ErrOverloaded,
	actor.ErrPermanent,
	cluster.ErrInvalidIdentity,
	&actor.RejectedError{},
	&actor.RejectedError{RetryAfter: time.Millisecond},
	&actor.RejectedError{RetryAfter: 1100 * time.Millisecond},
	&actor.RejectedError{Reason: actor.ErrOverloaded, RetryAfter: time.Hour},
	&cluster.NoHostError{ID: user(1)},
	&cluster.MovedError{ID: user(1), Owner: other},
	&cluster.FencedError{ID: user(1)},
	&cluster.ActivationError{ID: user(1), Err: errLost},
	silentError{},
}, withNotDelivered(doubtful))

// A silentError has no text.
type silentError struct{}

func (silentError) Error() string { return "" }
func (silentError) Unwrap() error { return actor.ErrNotDelivered }

// withNotDelivered adds actor.ErrNotDelivered to those of errs that don't contradict it.
func withNotDelivered(errs []error) (wrapped []error) {
	for _, err := range errs {
		if !errors.Is(err, actor.ErrUnknownOutcome) {
			wrapped = append(wrapped, fmt.Errorf("%w (%w)", err, actor.ErrNotDelivered))
		}
	}
	return wrapped
}

var anyError = slices.Concat(doubtful, undeliverable)

// texts has replies and refusals. The empty one can only be a reply.
var texts = []string{
	"", " ", " Hello\n", "error: insufficient funds", "refused", "retry", "busy", "timeout", "the actor has stopped",
	actor.ErrNotDelivered.Error(), actor.ErrUnknownOutcome.Error(), wiring.ErrUnknownKind.Error(), context.Canceled.Error(),
	errGateClosed.Error(), (&cluster.MovedError{ID: user(1), Owner: other}).Error(), "no reason given",
}

// A situation is what a member knows while one of its calls is in progress.
type situation struct {
	text       string // completes "the member"
	view       hosting
	members    []cluster.Member
	hasNoLease bool
}

var third = cluster.Member{ID: "n3", Address: "n3", Kinds: other.Kinds, Status: cluster.Up}

// situations has the plainest situation of each kind of view first.
var situations = []situation{
	{text: string(hosted), view: hosted, members: []cluster.Member{self, other}},
	{text: string(unhosted), view: unhosted, members: []cluster.Member{self}},
	{text: string(noView), view: noView},
	{text: "sees that n3 has replaced n2", view: hosted, members: []cluster.Member{self, third}},
	{text: "sees that n2 is down, and n3 up", view: hosted, members: []cluster.Member{self, with(other, cluster.Down), third}},
	{text: "sees that it is the only host", view: hosted, members: []cluster.Member{{ID: self.ID, Address: self.Address, Kinds: other.Kinds, Status: cluster.Up}}},
	{text: "sees a view without itself, and loses its lease", view: hosted, members: []cluster.Member{other}, hasNoLease: true},
	{text: "sees that n2 is leaving and n3 joining, so Hosts finds none", view: unhosted, members: []cluster.Member{self, with(other, cluster.Leaving), with(third, cluster.Joining)}},
	{text: "sees a new view with no members at all", view: unhosted},
}

func with(m cluster.Member, status cluster.Status) cluster.Member {
	m.Status = status
	return m
}
