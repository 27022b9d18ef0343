package wholelab

import (
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/internal/wholewire"
)

const (
	// LiveAmount is the amount of each deposit in the live cluster.
	LiveAmount = 10
	// liveTimeout bounds each attempt. It covers two takeovers in a row.
	liveTimeout = 30 * time.Second
	// depositWindow is how far Ada gets ahead of her oldest open deposit. So fewer than 50 others come between a deposit
	// and its retry, as the lesson of Wallet promises.
	depositWindow = 25
)

// A ledger is Ada's record of her deposits in the live cluster.
type ledger struct {
	issued       int           // the number of deposits
	acknowledged int64         // in dollars
	open         []*deposit    // those that are not acknowledged, oldest first
	retried      []*deposit    // those that were acknowledged after a retry, and await a reload that confirms the balance
	requests     int           // the number of attempts and reloads
	reloads      map[int]int64 // by request, what had been acknowledged when it was sent
	lastReload   int           // the latest of those requests that has a reply
}

// A deposit is one of Ada's, with its current attempt.
type deposit struct {
	number   int
	caller   string // the member that makes the attempt, or "" if the deposit needs another
	request  int    // of the latest attempt
	isRetry  bool
	accepted int // how often a wallet has returned from it without an error
}

func (d *deposit) id() string { return fmt.Sprint("d", d.number) }

// Deposit returns the command with which caller makes Ada's next attempt. A retry comes before a new deposit.
// It returns false if she must wait for her open deposits.
func (l *Live) Deposit(caller string) (wholewire.Command, bool) {
	book := &l.ledger
	next := slices.IndexFunc(book.open, func(d *deposit) bool { return d.caller == "" })
	if next < 0 {
		if len(book.open) > 0 && book.issued+1-book.open[0].number >= depositWindow {
			return wholewire.Command{}, false
		}
		book.issued++
		next = len(book.open)
		book.open = append(book.open, &deposit{number: book.issued})
	}

	d := book.open[next]
	book.requests++
	d.isRetry = d.request != 0
	d.caller = caller
	d.request = book.requests
	l.Row(caller).Waiting++
	return wholewire.Command{Verb: wholewire.Deposit, Request: d.request, DepositID: d.id(), Amount: LiveAmount, Timeout: liveTimeout}, true
}

// Reload returns the command with which any member reads the stored balance.
func (l *Live) Reload() wholewire.Command {
	book := &l.ledger
	book.requests++
	book.reloads[book.requests] = book.acknowledged
	return wholewire.Command{Verb: wholewire.Reload, Request: book.requests}
}

func (l *Live) noteReply(row *Row, e wholewire.Event) {
	book := &l.ledger
	i := slices.IndexFunc(book.open, func(d *deposit) bool { return d.request == e.Request && d.caller == e.Member })
	if i < 0 {
		l.noteBalance(e)
		return
	}

	d := book.open[i]
	d.caller = ""
	row.Waiting--
	switch {
	case e.Error == "":
		row.Answered++
		book.acknowledged += LiveAmount
		book.open = slices.Delete(book.open, i, i+1)
		if d.isRetry {
			book.retried = append(book.retried, d)
		}
	case e.Unknown:
		row.Unknown++
		l.Tell(e.At, "Deposit %s has an unknown outcome. Ada retries it with its ID.", d.id())
	default:
		row.Failed++
		l.Tell(e.At, "Deposit %s failed with %.80q. Ada retries it with its ID.", d.id(), l.record.withNames(e.Error))
	}
}

// noteBalance audits the reply to a reload. The balance must include the deposits that were acknowledged before the request,
// and may include any that were issued before the reply. No delay changes that.
func (l *Live) noteBalance(e wholewire.Event) {
	book := &l.ledger
	acknowledged, isReload := book.reloads[e.Request]
	delete(book.reloads, e.Request)
	if !isReload || e.Error != "" || e.Request < book.lastReload {
		return
	}

	book.lastReload = e.Request
	l.Balance = e.Balance
	l.Money = wallet.Money{
		Acknowledged: acknowledged,
		Lost:         max(l.Money.Lost, acknowledged-e.Balance),
		Doubled:      max(l.Money.Doubled, e.Balance-int64(book.issued)*LiveAmount),
	}

	if isSettled := e.Balance == book.acknowledged && acknowledged == book.acknowledged; isSettled {
		l.confirmRetries(e.At)
	}
}

// confirmRetries tells the learner of the retries that the stored balance has counted once.
func (l *Live) confirmRetries(at time.Time) {
	for _, d := range l.ledger.retried {
		if d.accepted > 1 {
			l.Tell(at, "The wallet had saved %s before its retry, and counts it once.", d.id())
		} else {
			l.Tell(at, "The wallet got %s only from its retry, and counts it once.", d.id())
		}
	}
	l.ledger.retried = nil
}

// noteAccepted counts a deposit that a wallet has accepted.
func (lg *ledger) noteAccepted(id string) {
	for _, d := range slices.Concat(lg.open, lg.retried) { // the caller's report can arrive before the host's
		if d.id() == id {
			d.accepted++
		}
	}
}

// awaitsReplyToSave reports whether a wallet has accepted a deposit that is not yet acknowledged.
func (lg *ledger) awaitsReplyToSave() bool {
	return slices.ContainsFunc(lg.open, func(d *deposit) bool { return d.accepted > 0 })
}

// abandon makes Ada retry the attempts of a member that has been killed.
func (lg *ledger) abandon(member string) {
	for _, d := range lg.open {
		if d.caller == member {
			d.caller = ""
		}
	}
}

// MoneyLine returns the line that says what has become of Ada's money.
func MoneyLine(m wallet.Money) labproc.Line {
	if m.Lost == 0 && m.Doubled == 0 {
		return success("0 of $%d lost, and nothing doubled", m.Acknowledged).Line
	}
	return failure("$%d of $%d lost, and $%d doubled", m.Lost, m.Acknowledged, m.Doubled).Line
}
