package sealedview

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
)

const (
	// maxEpoch prevents a hand-edited record from exhausting the epochs.
	maxEpoch = 1 << 62
	// maxMembers is more than fit in a Consul value (512 KiB). The limit is needed
	// because a node keeps state for every member and sends to each.
	maxMembers = 4096
	// MaxRecord is the size in bytes of the largest record that Parse accepts, in every release.
	MaxRecord = 1 << 20
)

// ErrTooLarge reports that a write was rejected because of its size. The error that wraps it
// names the limit.
var ErrTooLarge = errors.New("request too large")

// Parse decodes a record and validates everything that the protocol relies on. An invalid
// record is rejected as a whole.
func Parse(data []byte) (*View, error) {
	if len(data) > MaxRecord {
		return nil, fmt.Errorf("sealedview: view record is %d bytes long; the limit is %d", len(data), MaxRecord)
	}
	v := new(View)
	if err := json.Unmarshal(data, v); err != nil {
		return nil, fmt.Errorf("sealedview: view record is not valid JSON: %w", err)
	}
	if err := v.Check(); err != nil {
		return nil, err
	}
	return v, nil
}

// Encode validates v and returns its stored form.
func (v *View) Encode() ([]byte, error) {
	if err := v.Check(); err != nil {
		return nil, err
	}
	return json.Marshal(v)
}

// Check returns an error that lists every problem with v.
func (v *View) Check() error {
	var faults []error
	fault := func(wrong bool, format string, args ...any) {
		if wrong {
			faults = append(faults, fmt.Errorf("sealedview: view record "+format, args...))
		}
	}
	fault(v.Cluster == "" || v.Nonce == "" || v.Seal == "" || v.Epoch == 0, "lacks its cluster, nonce, seal or epoch")
	fault(v.Epoch > maxEpoch, "has epoch %d; the limit is %d", v.Epoch, uint64(maxEpoch))
	fault(v.Before.Epoch >= max(v.Epoch, 1), "has previous epoch %d, which is not less than its epoch %d", v.Before.Epoch, v.Epoch)
	fault((v.Before.Epoch == 0) != (v.Before.Seal == ""), "has an incomplete stamp for the previous view")
	fault(v.Stood < 0, "has a negative override age %v", v.Stood)
	fault(v.Mode != Council, "has an unknown mode %q", v.Mode)
	fault(len(v.Previous) > maxMonitors, "lists %d previous voters; the limit is %d", len(v.Previous), maxMonitors)
	fault(len(v.Excluded) > len(v.Members), "excludes %d of %d members", len(v.Excluded), len(v.Members))
	fault(len(v.Members) > maxMembers, "has %d members; the limit is %d", len(v.Members), maxMembers)
	if len(v.Members) > maxMembers {
		return errors.Join(faults...) // skip per-member errors, which could be very many
	}
	seen := make(map[string]bool, len(v.Members))
	for i := range v.Members {
		m := &v.Members[i]
		fault(m.ID == "" || m.ID == StoreVoter || m.Address == "", "has a member without a valid ID or address")
		fault(seen[m.ID], "has member %q twice", m.ID)
		fault(m.State != Active && m.State != Leaving, "has member %q in unknown state %q", m.ID, m.State)
		fault(m.Weight < 0 || math.IsNaN(m.Weight) || math.IsInf(m.Weight, 0), "has member %q with invalid weight %v", m.ID, m.Weight)
		seen[m.ID] = true
	}
	return errors.Join(faults...)
}
