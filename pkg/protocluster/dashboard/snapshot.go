package dashboard

import (
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/journal"
)

// A snapshot is everything the dashboard shows at one moment. It is immutable.
type snapshot struct {
	At         time.Time    `json:"at"`
	Cluster    string       `json:"cluster"`
	Epoch      uint64       `json:"epoch,string"` // of the local node's view
	Self       string       `json:"self"`         // the local node's address
	Client     bool         `json:"client"`
	Members    []memberInfo `json:"members"`
	Identities uint64       `json:"identities"` // activations on responding members
	Each       uint64       `json:"each"`       // identities per dot
	Twice      int          `json:"twice"`      // dots that are on two members
	Names      bool         `json:"names"`      // whether dots have names
	Verdict    verdict      `json:"verdict"`    // one-line summary

	state   []byte // the exported fields as JSON
	samples map[string]*sample
	level   int
	events  []event
	points  []point
	changes []change
	links   []*link
}

// memberInfo describes one member.
type memberInfo struct {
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

	backlog   backlog
	databases bool // it can list and retry outbox messages
}

// encode sets s.state.
func (s *snapshot) encode() {
	s.state, _ = json.Marshal(s) // only strings and finite numbers, so this cannot fail
}

// dots is a member's sample as sent to browsers. The hashes are truncated to fit a
// JavaScript number.
type dots struct {
	Address string   `json:"address"`
	Version uint64   `json:"version"`
	IDs     []uint64 `json:"ids"`
	Names   []string `json:"names,omitempty"`
}

const exactBits = 53

func (s *snapshot) dots(address string, version uint64) dots {
	d := dots{Address: address, Version: version, IDs: []uint64{}}
	from := s.samples[address]
	if from == nil {
		return d
	}
	for i, hash := range from.hashes {
		if journal.Level(hash) < s.level {
			continue
		}
		d.IDs = append(d.IDs, hash>>(64-exactBits))
		if from.names != nil {
			d.Names = append(d.Names, from.names[i])
		}
	}
	return d
}

// member returns the member at address.
func (s *snapshot) member(address string) (memberInfo, bool) {
	for _, m := range s.Members {
		if m.Address == address {
			return m, true
		}
	}
	return memberInfo{}, false
}

// name returns the display name of the member at address.
func (s *snapshot) name(address string) string {
	if m, ok := s.member(address); ok {
		return m.Name
	}
	return address
}

// newMemberInfo combines a member's entry in the view with its own report.
func newMemberInfo(address string, in cluster.Member, s pollResult, now time.Time) memberInfo {
	m := memberInfo{Address: address, Name: address, ID: in.ID, Status: "out", Heard: s.reply != nil}
	if in.ID != "" {
		m.Status = in.Status.String()
	}
	if s.err != nil {
		m.Trouble = shorten(status.Convert(s.err).Message())
	}
	if s.reply == nil {
		return m
	}
	r := s.reply
	m.Answers, m.Silent = responding(s, now), now.Sub(s.answered).Milliseconds()
	if r.GetName() != "" {
		m.Name = shorten(r.GetName())
	}
	if in.ID == "" {
		m.ID = r.GetMember()
	}
	m.Epoch, m.Leases, m.Leased = r.GetEpoch(), leases(s), r.GetLeased() && m.Answers
	m.Lease = time.Duration(r.GetLease()).Milliseconds()
	m.Identities, m.Kinds = r.GetActivations(), r.GetKinds()
	if in.ID != "" && r.GetMember() != "" && r.GetMember() != in.ID {
		m.Identities, m.Kinds = 0, nil // the report is from the incarnation that was removed
	}
	m.Lapses, m.Evictions, m.Violations = r.GetLapses(), r.GetEvictions(), r.GetViolations()
	m.StoreOut = time.Duration(r.GetStoreOut()).Milliseconds()
	m.backlog, m.databases = newBacklog(r), r.GetDatabases()
	m.StateOut = m.backlog.stateOut.Milliseconds()
	m.Unready, m.Version, m.Age = r.GetUnready(), r.GetVersion(), time.Duration(r.GetAge())
	return m
}

// responding reports whether a node is currently responding.
func responding(s pollResult, now time.Time) bool {
	return s.reply != nil && status.Code(s.err) != codes.Unavailable && now.Sub(s.waited) < silenceLimit
}

// leases reports whether a node uses leases.
func leases(s pollResult) bool { return s.reply.GetStoreAge() != 0 || s.reply.GetLeased() }

// serving reports whether a node's actors can currently handle messages.
func serving(s pollResult, now time.Time) bool {
	return responding(s, now) && (s.reply.GetStrict() == 0 || s.reply.GetLeased())
}

// short abbreviates an epoch to its last six digits. Epochs that start from a timestamp
// have 13 digits, and only the last few change.
func short(epoch uint64) string {
	const limit = 6
	s := strconv.FormatUint(epoch, 10)
	if len(s) <= limit {
		return s
	}
	return "…" + strings.TrimPrefix(s, s[:len(s)-limit])
}
