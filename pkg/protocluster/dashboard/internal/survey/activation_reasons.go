package survey

import (
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/reporter"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// token formats a fencing token.
func token(epoch, counter uint64) string { return actor.Token{Epoch: epoch, Counter: counter}.String() }

// explain fills in why each activation started. The slice must be sorted newest first.
func explain(activations []Activation, now *Snapshot) {
	for i := range activations {
		s := &activations[i]
		var before *Activation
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
func lost(s *Activation, now *Snapshot) string {
	for _, c := range slices.Backward(now.Changes) {
		if slices.Contains(c.Left, s.Address) && handedOver(now.Changes, s.Address, c) {
			return ends[dashboardpb.End_DRAINED]
		}
	}
	return "unknown; its member was removed and is not responding"
}

func why(before, s *Activation, now *Snapshot) string {
	switch {
	case before == nil:
		return first(s, now)
	case before.Address == s.Address && before.system == s.system:
		return fmt.Sprintf("reactivated on %s (previous activation: %s)", s.Name, end(before))
	case before.Address == s.Address:
		return s.Name + " restarted, and a message reactivated the identity"
	}
	for _, c := range slices.Backward(now.Changes) {
		if c.Epoch > s.Epoch && s.Token != "" || c.At.After(s.Began) && s.Token == "" || c.At.Before(before.Began) {
			continue
		}
		in := "in epoch " + display.Epoch(c.Epoch)
		switch {
		case slices.Contains(c.Left, before.Address) && !handedOver(now.Changes, before.Address, c):
			return fmt.Sprintf("moved because %s was removed %s after it stopped responding; placement now assigns the "+
				"identity to %s", before.Name, in, s.Name)
		case slices.Contains(c.Leaving, before.Address), slices.Contains(c.Left, before.Address):
			return fmt.Sprintf("moved because %s started leaving %s and handed it off", before.Name, in)
		case slices.Contains(c.Joined, s.Address):
			return fmt.Sprintf("moved because %s joined %s and took over its share of the identities", s.Name, in)
		}
	}
	if before.left {
		return fmt.Sprintf("moved because %s is no longer a member", before.Name)
	}
	return fmt.Sprintf("moved from %s (previous activation: %s)", before.Name, end(before))
}

// handedOver reports whether the member at address had started leaving before c.
func handedOver(changes []reporter.Change, address string, c reporter.Change) bool {
	for _, before := range slices.Backward(changes) {
		if before.Epoch < c.Epoch {
			if slices.Contains(before.Leaving, address) {
				return true
			}
			if slices.Contains(before.Joined, address) {
				return false
			}
		}
	}
	return false
}

// end describes how an activation ended, as far as is known.
func end(s *Activation) string {
	if s.Lives {
		return "active when last seen"
	}
	return s.End
}

// first explains an activation that has no known predecessor.
func first(s *Activation, now *Snapshot) string {
	for _, c := range now.Changes {
		if c.Epoch == s.Epoch && len(c.Left) > 0 {
			var names []string
			for _, address := range c.Left {
				names = append(names, now.Name(address))
			}
			return fmt.Sprintf("activated by a message in epoch %s, when %s left the cluster; it may have been hosted there before",
				display.Epoch(c.Epoch), strings.Join(names, ", "))
		}
	}
	return "activated by a message; no earlier activation is known"
}
