package takeover

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	adversary "github.com/protocluster/workshop/chapters/chapter4/14_adversary"
)

const (
	n1       = adversary.N1
	n2       = adversary.N2
	registry = adversary.Registry
)

// A Schedule is the faults of one run.
type Schedule []adversary.Fault

// duration converts s to whole steps. All times after the end of a run are alike.
func duration(s adversary.Seconds) time.Duration {
	return time.Duration(min(float64(s)*float64(time.Second), float64(time.Hour))).Round(step)
}

func active(f adversary.Fault, now time.Duration) bool {
	return duration(f.From) <= now && now < duration(f.Until)
}

func (s Schedule) pauses(n adversary.Node, now time.Duration) bool {
	return slices.ContainsFunc(s, func(f adversary.Fault) bool { return f.Kind == adversary.Paused && f.Node == n && active(f, now) })
}

// travel returns how long m is on its way, or that it is lost.
func (s Schedule) travel(m message) (took time.Duration, lost bool) {
	took = latency
	for _, f := range s {
		forward := f.Node == m.from && f.Peer == m.to
		backward := f.Node == m.to && f.Peer == m.from
		switch {
		case !active(f, m.sent):
		case f.Kind == adversary.Partitioned:
			lost = lost || forward || backward
		case f.Kind == adversary.Delayed && forward:
			took += duration(f.By)
		}
	}
	return took, lost
}

// Validate returns an error for a fault that can't be what its author meant.
func Validate(f adversary.Fault) error {
	nodes := []adversary.Node{n1, n2, registry}
	onLink := f.Kind == adversary.Partitioned || f.Kind == adversary.Delayed
	switch {
	case !onLink && f.Kind != adversary.Paused:
		return errors.New("create it with Pause, Partition or Delay")
	case !slices.Contains(nodes, f.Node), onLink && !slices.Contains(nodes, f.Peer):
		return errors.New("the nodes are N1, N2 and Registry")
	case f.From < 0 || duration(f.From) >= Length:
		return fmt.Errorf("it starts at %vs, and a run lasts from 0s to %v", f.From, Length)
	case duration(f.Until) <= duration(f.From):
		return fmt.Errorf("it lasts from %vs until %vs; call During with a start, and an end at least 0.01s later", f.From, f.Until)
	case f.Kind == adversary.Delayed && duration(f.By) < 0:
		return errors.New("a delay can't be negative")
	}
	return nil
}

// RandomSchedule returns up to four faults of any kind, on any node or link.
func RandomSchedule(r *rand.Rand) (s Schedule) {
	seconds := func() adversary.Seconds { return adversary.Seconds(1+r.IntN(100)) / 10 }
	for range 1 + r.IntN(4) {
		a, b := []adversary.Node{n1, n1, n1, n2}[r.IntN(4)], registry
		if r.IntN(2) == 0 {
			a, b = b, a
		}
		faults := Schedule{adversary.Pause(a), adversary.Partition(a, b), adversary.Delay(a, b, seconds())}
		from := seconds()
		s = append(s, faults[r.IntN(len(faults))].During(from, from+seconds()))
	}
	return s
}
