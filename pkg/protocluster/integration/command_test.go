//go:build integration

package integration_test

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/faultnet"
)

// A command is a request from the test to a node, sent as a line of JSON on the node's
// standard input. Exactly one pointer field is set. When the command completes, the node
// writes a report with the same Number to its standard output.
type command struct {
	Number int       `json:"number"`
	Cut    *cuts     `json:"cut,omitempty"`
	Status *struct{} `json:"status,omitempty"`
	Load   *load     `json:"load,omitempty"` // runs until Halt
	Halt   *struct{} `json:"halt,omitempty"`
	Sweep  *sweep    `json:"sweep,omitempty"`
	Dump   *struct{} `json:"dump,omitempty"` // write all goroutine stacks to the log
}

// cuts is the argument of faultnet.Network.Cut.
type cuts map[string]faultnet.Direction

// load describes the requests that a client sends continuously.
type load struct {
	Identities []string      `json:"identities"`
	Users      int           `json:"users"` // concurrent users; each makes one request at a time
	Pause      time.Duration `json:"pause"` // mean delay between a user's requests
	Timeout    time.Duration `json:"timeout"`
	MaxOps     int           `json:"most"`  // maximum reads and writes per identity
	Retry      bool          `json:"retry"` // mark requests as idempotent
	Burn       int64         `json:"burn"`  // if nonzero, iterations of spin per request
	Seed       uint64        `json:"seed"`  // must differ between clients, so that they write different values
}

// sweep tells a client to send a request to all identities concurrently, retrying each
// until it responds.
type sweep struct {
	Identities []string      `json:"identities"`
	Timeout    time.Duration `json:"timeout"`
}

// A report is a node's response to a command. The first report has no Number and
// indicates that the node has joined.
type report struct {
	Number   int           `json:"number"`
	Error    string        `json:"error,omitempty"`
	Self     string        `json:"self,omitempty"`    // the node's current ID
	Process  int           `json:"process,omitempty"` // the node's process ID
	View     *cluster.View `json:"view,omitempty"`
	Stats    cluster.Stats `json:"stats,omitzero"`
	Reported uint64        `json:"noted,omitempty"` // number of reports sent to the checker
	Swept    *sweepResult  `json:"swept,omitempty"`
	Loaded   *loadResult   `json:"loaded,omitempty"` // the result of Halt
}

// loadResult summarizes the outcomes of a load's requests.
type loadResult struct {
	Answered, NotExecuted, Refused, Unknown int
	Latencies                               []time.Duration // answered requests only
}

// sweepResult is the outcome of a sweep.
type sweepResult struct {
	Last        time.Duration     `json:"last"`        // when the last identity responded
	Activations map[string]string `json:"activations"` // activation names, keyed by identity
	Errors      map[string]string `json:"errors"`      // errors of the identities that did not respond
}
