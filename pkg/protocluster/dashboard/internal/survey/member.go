package survey

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// Member describes one member.
type Member struct {
	Address string `json:"address"`
	Name    string `json:"name"`
	ID      string `json:"id"`
	Status  string `json:"status"` // status in the view, or "out" if it is not in the view
	Colour  int    `json:"colour"` // index that selects its color and shape
	Heard   bool   `json:"heard"`  // it has responded at least once
	Answers bool   `json:"answers"`
	Silent  int64  `json:"silent"`            // milliseconds since its last response
	Trouble string `json:"trouble,omitempty"` // why it is not responding
	Unready string `json:"unready,omitempty"` // why it is not ready
	Version string `json:"version,omitempty"` // version of its program

	Age  time.Duration `json:"-"` // uptime
	Idle time.Duration `json:"-"` // how long it has been unable to serve requests, or 0

	Epoch      uint64            `json:"epoch,string"` // of the member's own view
	Leases     bool              `json:"leases"`       // whether the cluster uses leases
	Leased     bool              `json:"leased"`
	Lease      int64             `json:"lease"` // milliseconds
	Identities uint64            `json:"identities"`
	Kinds      map[string]uint64 `json:"kinds"`
	Rate       float64           `json:"rate"` // messages per second
	Lapses     uint64            `json:"lapses"`
	Evictions  uint64            `json:"evictions"`
	Violations uint64            `json:"violations"`
	StoreOut   int64             `json:"storeOut"` // milliseconds for which the view store has been unreachable
	StateOut   int64             `json:"stateOut"` // milliseconds for which state store calls have been failing
	Sample     uint64            `json:"sample"`   // changes whenever its dots do

	FailedStarts *dashboardpb.FailedStarts `json:"-"` // nil if it doesn't report them

	backlog   backlog
	Databases bool `json:"-"` // it can list and retry outbox messages
}

// NewMember combines a member's entry in the view with its own report.
func NewMember(address string, in cluster.Member, s Response, now time.Time) Member {
	m := Member{Address: address, Name: address, ID: in.ID, Status: "out", Heard: s.Reply != nil}
	if in.ID != "" {
		m.Status = in.Status.String()
	}
	if s.Err != nil {
		m.Trouble = display.Shorten(status.Convert(s.Err).Message())
	}
	if s.Reply == nil {
		return m
	}
	r := s.Reply
	m.Answers, m.Silent = s.Responding(now), now.Sub(s.Answered).Milliseconds()
	if r.GetName() != "" {
		m.Name = display.Shorten(r.GetName())
	}
	if in.ID == "" {
		m.ID = r.GetMember()
	}
	m.Epoch, m.Leases, m.Leased = r.GetEpoch(), s.leases(), r.GetLeased() && m.Answers
	m.Lease = time.Duration(r.GetLease()).Milliseconds()
	m.Identities, m.Kinds = r.GetActivations(), r.GetKinds()
	if in.ID != "" && r.GetMember() != "" && r.GetMember() != in.ID {
		m.Identities, m.Kinds = 0, nil // the report is from the incarnation that was removed
	}
	m.Lapses, m.Evictions, m.Violations = r.GetLapses(), r.GetEvictions(), r.GetViolations()
	m.StoreOut = time.Duration(r.GetStoreOut()).Milliseconds()
	m.backlog, m.Databases = newBacklog(r), r.GetDatabases()
	m.FailedStarts = r.GetFailedStarts()
	m.StateOut = m.backlog.stateOut.Milliseconds()
	m.Unready, m.Version, m.Age = r.GetUnready(), r.GetVersion(), time.Duration(r.GetAge())
	return m
}

// State describes the member's status.
func (m Member) State() string {
	switch {
	case !m.Heard && m.Trouble != "":
		return m.Status + ", no response yet"
	case !m.Heard:
		return m.Status
	case !m.Answers && m.Status == "out":
		return "removed, not responding"
	case !m.Answers:
		return m.Status + ", not responding"
	case m.Status == "out":
		return "removed, still responding"
	}
	return m.Status
}

// LeaseText describes the time left on the member's lease.
func (m Member) LeaseText() string {
	switch {
	case !m.Leases:
		return "not used"
	case !m.Answers:
		return "unknown"
	case !m.Leased:
		return "expired"
	}
	return fmt.Sprintf("%d ms", m.Lease)
}

// KindsText lists the number of activations of each kind.
func (m Member) KindsText() string {
	var parts []string
	for _, kind := range slices.Sorted(maps.Keys(m.Kinds)) {
		parts = append(parts, fmt.Sprintf("%d %s", m.Kinds[kind], kind))
	}
	return strings.Join(parts, ", ")
}
