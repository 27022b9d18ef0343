package page

import (
	"encoding/json"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/recorder"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
)

// A snapshot is everything the dashboard shows at one moment. It is immutable.
type snapshot struct {
	survey.Snapshot

	Identities uint64        `json:"identities"` // activations on responding members
	Each       uint64        `json:"each"`       // identities per dot
	Twice      int           `json:"twice"`      // dots that are on two members
	Names      bool          `json:"names"`      // whether dots have names
	Verdict    survey.Health `json:"verdict"`    // one-line summary

	state   []byte // the exported fields as JSON
	samples map[string]*sample
	level   int
	events  []event
	points  []survey.Point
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

func (s *snapshot) dots(address string, version uint64) dots {
	d := dots{Address: address, Version: version, IDs: []uint64{}}
	from := s.samples[address]
	if from == nil {
		return d
	}
	for i, hash := range from.hashes {
		if recorder.Level(hash) < s.level {
			continue
		}
		d.IDs = append(d.IDs, survey.Dot(hash))
		if from.names != nil {
			d.Names = append(d.Names, from.names[i])
		}
	}
	return d
}
