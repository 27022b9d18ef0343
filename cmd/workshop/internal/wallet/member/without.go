package main

import (
	"time"

	balance "github.com/protocluster/workshop/chapters/chapter4/17_balance"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
)

// weaken returns l without the given repair.
func weaken(l balance.Lease, without wallet.Repair) balance.Lease {
	switch without {
	case wallet.Lease:
		return endlessLease{l}
	case wallet.SendTime:
		return &answerTimeLease{Lease: l}
	}
	return l
}

type endlessLease struct{ balance.Lease }

func (endlessLease) Serves(time.Duration) bool { return true }

// An answerTimeLease pretends that each heartbeat was sent at the moment of its answer.
type answerTimeLease struct {
	balance.Lease

	answers int
}

func (*answerTimeLease) Sent(int, time.Duration) {}

func (l *answerTimeLease) Answered(_ int, now time.Duration) {
	l.answers++
	l.Lease.Sent(l.answers, now)
	l.Lease.Answered(l.answers, now)
}
