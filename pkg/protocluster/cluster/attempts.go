package cluster

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

const (
	maxAttempts = 16 // number of attempts that a RequestError keeps
	minBackoff  = 5 * time.Millisecond
	maxBackoff  = 250 * time.Millisecond

	// A node retries up to retryBurst overloaded requests at once, and after that one per
	// retryInterval.
	retryBurst    = 100
	retryInterval = 100 * time.Millisecond
)

// recordAttempt records a failed attempt.
func (e *RequestError) recordAttempt(view *View, pid *actor.PID, err error) {
	e.Tries++
	e.After = time.Since(e.began)
	e.Err = err
	e.unknown = e.unknown || errors.Is(err, actor.ErrUnknownOutcome)
	var m Member
	if asked, ok := errors.AsType[*UnansweredError](err); ok {
		m = asked.Member
	} else if pid != nil {
		m, _ = view.At(pid.Address)
		m.Address = pid.Address
	}
	e.Attempts = addAttempt(e.Attempts, m.ID, m.Address, e.After, err)
}

// addAttempt appends an attempt on the given member that failed with err, after being the
// time since the request began. An attempt that failed in the same way as the previous
// one is merged into it. Only the last 16 entries are kept.
func addAttempt(before []Attempt, member, address string, after time.Duration, err error) []Attempt {
	a := Attempt{Member: member, Address: address, First: after, Last: after, Tries: 1, Err: err}
	if last := len(before) - 1; last >= 0 {
		l := &before[last]
		if l.Address == a.Address && l.Member == a.Member && l.Err.Error() == a.Err.Error() {
			l.Last, l.Err = a.Last, a.Err
			l.Tries++
			return before
		}
	}
	return append(before[max(0, len(before)+1-maxAttempts):], a)
}

// attemptsText formats the attempts of a request that ended with the given error. It
// returns "" if there was only one attempt and it had no destination.
func attemptsText(all []Attempt, end error) string {
	if len(all) == 1 && all[0].Address == "" && all[0].Tries == 1 {
		return ""
	}
	var b strings.Builder
	for i, a := range all {
		separator := []string{"; attempts: ", ", "}[min(i, 1)] // the former precedes only the first attempt
		b.WriteString(separator)
		b.WriteString(a.text(end))
	}
	return b.String()
}

// text formats an attempt. It omits the attempt's error if the request ended with the
// same one.
func (a Attempt) text(end error) string {
	who, when := "lookup", "at "+a.Last.Round(time.Millisecond).String()
	if a.Address != "" {
		who = a.Address
	}
	if a.Tries > 1 {
		when = fmt.Sprintf("%d times from %v to %v", a.Tries, a.First.Round(time.Millisecond), a.Last.Round(time.Millisecond))
	}
	if cause := a.Err.Error(); !strings.HasSuffix(end.Error(), cause) {
		when += ": " + cause
	}
	return who + " (" + when + ")"
}

// wouldRecur reports whether the latest attempt has failed in a way that another one can't change.
func (e *RequestError) wouldRecur() bool {
	_, startFailed := errors.AsType[*ActivationError](e.Err)
	_, deadlocked := errors.AsType[*actor.CycleError](e.Err)
	noHost, isUnhosted := errors.AsType[*NoHostError](e.Err)
	isPermanent := errors.Is(e.Err, actor.ErrPermanent) || errors.Is(e.Err, grains.ErrNoStoredReply)
	return isPermanent || startFailed || deadlocked || isUnhosted && noHost.swapped()
}
