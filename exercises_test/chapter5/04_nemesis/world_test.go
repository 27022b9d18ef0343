package nemesis_test

import (
	"fmt"
	"time"

	nemesis "github.com/protocluster/workshop/chapters/chapter5/04_nemesis"
)

const (
	tick  = 100 * time.Millisecond
	beat  = 500 * time.Millisecond // heartbeat interval
	lease = 2 * time.Second        // lease duration; each heartbeat renews the lease
	safe  = lease + tick           // silence after which the lease has certainly expired
	end   = 12 * time.Second
)

// failover configures when a three-member cluster replaces the host of user/123. It is
// correct if both durations are at least safe.
type failover struct {
	silence time.Duration // silence after which a member tries to take over
	agree   time.Duration // silence after which the third member agrees
}

var (
	right    = failover{silence: safe, agree: safe}
	hasty    = failover{silence: time.Second, agree: time.Second}
	trusting = failover{silence: safe, agree: time.Second}
)

// run simulates a schedule and reports events to tell. Every connected member sees each
// lease renewal. To take over, a member needs the third member to have missed renewals
// too.
func (f failover) run(s nemesis.Schedule, tell func(at time.Duration, who int, what string)) error {
	hit := func(what string, m int, now time.Duration) bool {
		for _, fault := range s {
			if fault.What == what && fault.Member == m && now >= fault.At && now < fault.At+fault.For {
				return true
			}
		}
		return false
	}
	var heard, until [4]time.Duration // indexed by member, starting at 1
	host := 1
	until[host] = lease
	for now := time.Duration(0); now < end; now += tick {
		linked := func(m int) bool { return !hit("pause", m, now) && !hit("cut", m, now) }
		if now%beat == 0 && linked(host) {
			for m := 1; m <= 3; m++ {
				if m != host && linked(m) {
					heard[m], until[host] = now, now+lease
				}
			}
		}
		silent := func(m int, d time.Duration) bool { return m != host && linked(m) && now-heard[m] >= d }
		for m := 1; m <= 3; m++ {
			other := 6 - host - m
			if silent(m, f.silence) && silent(other, f.agree) {
				tell(now, m, fmt.Sprintf("starts user/123: no heartbeat from m%d for %v; m%d has had none for %v", host, now-heard[m], other, now-heard[other]))
				host, until[m] = m, now+lease
				heard = [4]time.Duration{now, now, now, now}
			}
		}
		for m := 1; m <= 3; m++ {
			if m != host && now < until[m] && !hit("pause", m, now) {
				tell(now, m, fmt.Sprintf("also serves user/123: its lease lasts until %v", until[m]))
				return fmt.Errorf("m%d and m%d both serve user/123 at %v", m, host, now)
			}
		}
	}
	return nil
}

func (f failover) world(s nemesis.Schedule) error {
	return f.run(s, func(time.Duration, int, string) {})
}
