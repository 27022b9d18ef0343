package membership

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// MaxRemovalDelay is the longest RemovalDelay that a node's Params may have.
const MaxRemovalDelay = sealedview.MaxRemovalDelay

// Config describes a node and the dependencies of its Membership.
type Config struct {
	// Name is the cluster's name. Messages from other clusters are rejected.
	Name string
	// Self is the node's member record. Each time the node rejoins, it appends .2, .3 and
	// so on to this ID.
	Self sealedview.Member
	// Params holds the timing. The zero value means Defaults.
	Params sealedview.Params
	Store  Store
	// Conflict is the error, matched with errors.Is, that Store.Write returns when its
	// compare-and-swap fails.
	Conflict error
	// Clash, if non-nil, is called when the node cannot join because it and a member
	// disagree on whether a kind is strict. It is called only after a member has
	// contacted the node, which shows that the members have not all exited. It is called
	// on every read of the store and must not block.
	Clash func(kind string, with *sealedview.Member)
	Host  Host
	// Service receives messages from other nodes. Its gRPC server must already be
	// serving, and only one Membership may use it at a time.
	Service *Service
	// Dial returns a new, unshared connection to address without waiting for it to be
	// established.
	Dial func(address string) (*grpc.ClientConn, error)
	// Explain describes why a call on such a connection failed. The default uses the gRPC
	// status message.
	Explain func(err error) string
	// Verify returns an error unless the caller of the RPC identified by ctx has
	// authenticated as the node at address. It returns nil if authentication is disabled.
	// Connections returned by Dial must authenticate the remote node themselves.
	Verify func(ctx context.Context, address string) error
	// Clock defaults to the system clock.
	Clock Clock
	// Alarm enables a kernel timer, where available, that fires when the machine resumes.
	// Leave it off under testing/synctest, where waiting on a real timer would stop the
	// fake clock.
	Alarm bool
	// Processes inspects the local machine's processes. The default asks the operating
	// system.
	Processes Processes
	// Logger receives messages for operators. If nil, they are discarded.
	Logger *slog.Logger

	// Consult sets these fields.
	storeProcesses Processes // may be nil
	lastEpoch      uint64    // the node's views have higher epochs, whatever its clock shows
}

// complete returns c with defaults filled in, and an error that lists every invalid
// setting.
func (c Config) complete() (Config, error) {
	if c.Params == (sealedview.Params{}) {
		c.Params = sealedview.Defaults()
	}
	if c.Clock == nil {
		c.Clock = newMachine()
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Processes == nil {
		c.Processes = withLock(newMachineProcesses(), c.Logger)
	}
	c.Self.Process = c.process()
	if c.Explain == nil {
		c.Explain = func(err error) string { return status.Convert(err).Message() }
	}
	faults := []error{c.Params.Check()}
	if err := checkSender(c.Self.ID, c.Self.Address); err != nil {
		faults = append(faults, fmt.Errorf("membership: %w", err))
	}
	if c.Store == nil || c.Conflict == nil || c.Host == nil || c.Service == nil || c.Dial == nil || c.Verify == nil {
		faults = append(faults, errors.New("membership: Store, Conflict, Host, Service, Dial and Verify are required"))
	}
	return c, errors.Join(faults...)
}
