package dashboard

import (
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// token formats a fencing token.
func token(epoch, counter uint64) string { return actor.Token{Epoch: epoch, Counter: counter}.String() }

// explain fills in why each activation started. The slice must be sorted newest first.
func explain(activations []activationInfo, now *snapshot) {
	for i := range activations {
		s := &activations[i]
		var before *activationInfo
		if i+1 < len(activations) {
			before = &activations[i+1]
		}
		s.Why = why(before, s, now)
	}
	for i := range activations {
		if s := &activations[i]; s.Lives && s.left && !s.Seen {
			s.Lives, s.lost, s.End = false, true, lost(s, now)
		}
	}
}

// lost describes what happened to an activation whose member is unreachable.
func lost(s *activationInfo, now *snapshot) string {
	for _, c := range slices.Backward(now.changes) {
		if slices.Contains(c.left, s.Address) && handedOver(now.changes, s.Address, c) {
			return ends[dashboardpb.End_DRAINED]
		}
	}
	return "unknown; its member was removed and is not responding"
}

func why(before, s *activationInfo, now *snapshot) string {
	switch {
	case before == nil:
		return first(s, now)
	case before.Address == s.Address && before.system == s.system:
		return fmt.Sprintf("reactivated on %s (previous activation: %s)", s.Name, end(before))
	case before.Address == s.Address:
		return s.Name + " restarted, and a message reactivated the identity"
	}
	for _, c := range slices.Backward(now.changes) {
		if c.epoch > s.Epoch && s.Token != "" || c.at.After(s.Began) && s.Token == "" || c.at.Before(before.Began) {
			continue
		}
		in := "in epoch " + display.Epoch(c.epoch)
		switch {
		case slices.Contains(c.left, before.Address) && !handedOver(now.changes, before.Address, c):
			return fmt.Sprintf("moved because %s was removed %s after it stopped responding; placement now assigns the "+
				"identity to %s", before.Name, in, s.Name)
		case slices.Contains(c.leaving, before.Address), slices.Contains(c.left, before.Address):
			return fmt.Sprintf("moved because %s started leaving %s and handed it off", before.Name, in)
		case slices.Contains(c.joined, s.Address):
			return fmt.Sprintf("moved because %s joined %s and took over its share of the identities", s.Name, in)
		}
	}
	if before.left {
		return fmt.Sprintf("moved because %s is no longer a member", before.Name)
	}
	return fmt.Sprintf("moved from %s (previous activation: %s)", before.Name, end(before))
}

// handedOver reports whether the member at address had started leaving before c.
func handedOver(changes []change, address string, c change) bool {
	for _, before := range slices.Backward(changes) {
		if before.epoch < c.epoch {
			if slices.Contains(before.leaving, address) {
				return true
			}
			if slices.Contains(before.joined, address) {
				return false
			}
		}
	}
	return false
}

// end describes how an activation ended, as far as is known.
func end(s *activationInfo) string {
	if s.Lives {
		return "active when last seen"
	}
	return s.End
}

// first explains an activation that has no known predecessor.
func first(s *activationInfo, now *snapshot) string {
	for _, c := range now.changes {
		if c.epoch == s.Epoch && len(c.left) > 0 {
			var names []string
			for _, address := range c.left {
				names = append(names, now.name(address))
			}
			return fmt.Sprintf("activated by a message in epoch %s, when %s left the cluster; it may have been hosted there before",
				display.Epoch(c.epoch), strings.Join(names, ", "))
		}
	}
	return "activated by a message; no earlier activation is known"
}
