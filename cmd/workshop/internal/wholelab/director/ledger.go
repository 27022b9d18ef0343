package main

import (
	"fmt"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
)

// The rounds of exercise 4.16.
const (
	crashRound = 1 + iota
	retryRound
	pauseRound
)

// A ledger compares balances with the acknowledged deposits. Those are $1, $10 and $100, in that order, so
// each digit of a balance shows how often one deposit was applied.
type ledger struct {
	total      int64
	latest     int64  // the amount of the latest deposit
	lateWriter string // the old owner, once it has finished its late write

	lost, doubled int64 // the most that any balance has shown
	findings      map[wallet.Harm]wallet.Finding
}

func (l *ledger) acknowledge(amount int64) {
	l.total += amount
	l.latest = amount
}

func (l *ledger) money() wallet.Money {
	return wallet.Money{Acknowledged: l.total, Lost: l.lost, Doubled: l.doubled}
}

// audit checks a balance from the named member, and reports whether it shows new harm.
func (l *ledger) audit(name string, balance int64) (harmed bool) {
	mismatch := fmt.Sprintf("Ada has deposited $%d, but %s reports $%d.", l.total, name, balance)
	if l.lateWriter != "" {
		mismatch = fmt.Sprintf("Ada has deposited $%d, but once %s has resumed, a new activation finds $%d.",
			l.total, l.lateWriter, balance)
	}
	if balance < 0 || balance >= 10*l.latest {
		l.report(wallet.Wrong, "wrong balance", mismatch, 0)
		return true
	}
	var missing, repeated []int64
	var lost, doubled int64
	for amount := int64(1); amount <= l.latest; amount *= 10 {
		switch times := balance / amount % 10; {
		case times == 0:
			missing = append(missing, amount)
			lost += amount
		case times > 1:
			repeated = append(repeated, amount)
			doubled += amount
		}
	}
	if lost > l.lost {
		round := crashRound
		if survivedTakeover := l.lateWriter != "" && l.lost == 0; survivedTakeover {
			round = pauseRound
		}
		l.lost = lost
		l.report(wallet.Lost, fmt.Sprint("lost $", lost), mismatch+" "+depositsWere(missing)+" acknowledged and then lost.", round)
		harmed = true
	}
	if doubled > l.doubled {
		l.doubled = doubled
		l.report(wallet.Doubled, fmt.Sprint("doubled $", doubled), mismatch+" "+depositsWere(repeated)+" counted again.", retryRound)
		harmed = true
	}
	return harmed
}

// auditFreshness checks a balance from a member that didn't serve the latest deposit, and reports whether it is stale.
func (l *ledger) auditFreshness(name string, balance int64) (stale bool) {
	if balance >= l.latest {
		return false
	}
	l.add(wallet.Finding{
		Harm: wallet.Stale, Summary: fmt.Sprint("stale by $", l.total-balance),
		Detail: fmt.Sprintf("Another member has acknowledged Ada's $%d, but %s still answers $%d instead of $%d.",
			l.latest, name, balance, l.total),
	})
	return true
}

// report adds a finding that a round of exercise 4.16 repairs.
func (l *ledger) report(harm wallet.Harm, summary, detail string, round int) {
	task := wallet.Task{Exercise: wallet.WalletExercise, Round: round}
	l.add(wallet.Finding{Harm: harm, Summary: summary, Detail: detail, Tasks: []wallet.Task{task}})
}

// add adds f, in place of an earlier finding of the same harm.
func (l *ledger) add(f wallet.Finding) {
	if l.findings == nil {
		l.findings = map[wallet.Harm]wallet.Finding{}
	}
	l.findings[f.Harm] = f
}

// list returns the findings in the order of the scoreboard.
func (l *ledger) list() (all []wallet.Finding) {
	order := []wallet.Harm{wallet.Lost, wallet.Doubled, wallet.Stale, wallet.Wrong, wallet.Crashes, wallet.Hangs, wallet.Refuses}
	for _, harm := range order {
		if f, ok := l.findings[harm]; ok {
			all = append(all, f)
		}
	}
	return all
}

// depositsWere begins a sentence about some deposits.
func depositsWere(amounts []int64) string {
	var texts []string
	for _, amount := range amounts {
		texts = append(texts, fmt.Sprint("$", amount))
	}
	last := len(texts) - 1
	if last == 0 {
		return "Her deposit of " + texts[0] + " was"
	}
	return "Her deposits of " + strings.Join(texts[:last], ", ") + " and " + texts[last] + " were"
}
