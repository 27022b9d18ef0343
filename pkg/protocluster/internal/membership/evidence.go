package membership

import (
	"context"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// ExitEvidence is an optional interface for a Store that has evidence about earlier members.
type ExitEvidence interface {
	// Processes returns a means of proving that members of this store have exited, whatever
	// their addresses, or nil if there is none. Its names contain no spaces.
	Processes() Processes
	// LastEpoch returns the highest epoch that a stored fencing token contains if the store has
	// no record, and otherwise 0.
	LastEpoch(ctx context.Context) (uint64, error)
}

// lastEpochTimeout bounds ExitEvidence.LastEpoch, which may scan a large table.
const lastEpochTimeout = 5 * time.Second

// WithEvidence returns c with the evidence of w, which may be nil. It blocks for up to five seconds.
func (c Config) WithEvidence(ctx context.Context, w ExitEvidence) Config {
	if w == nil {
		return c
	}
	bounded, cancel := context.WithTimeout(ctx, lastEpochTimeout)
	defer cancel()
	var err error
	if c.lastEpoch, err = w.LastEpoch(bounded); err != nil && ctx.Err() == nil && c.Logger != nil {
		c.Logger.Warn("membership: cannot read the stored fencing tokens; a new cluster will take its epoch from the clock", "error", err)
	}
	c.storeProcesses = w.Processes()
	return c
}

// process returns this node's value of Member.Process: the name from Processes, followed by a
// space and the name from the ExitEvidence if there is one.
func (c *Config) process() string {
	if c.storeProcesses == nil {
		return c.Processes.Process()
	}
	return c.Processes.Process() + " " + c.storeProcesses.Process()
}

// hasExited reports whether another member's process has provably exited.
func (c *Config) hasExited(other *sealedview.Member) bool {
	localName, storeName, _ := strings.Cut(other.Process, " ")
	if c.storeProcesses != nil && c.storeProcesses.Ended(storeName) {
		return true
	}
	return sameHost(other.Address, c.Self.Address) && c.Processes.Ended(localName)
}
