package balance_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
)

// judge returns the failure if x breaks a rule of the README, and otherwise nil.
func (w *World) judge(x exchange) *story.Failure {
	n, served := x.node, x.Err == ""
	stale := served && x.Method == read && x.Balance < w.total
	if stale {
		w.staleReads++
		w.amend(w.lastSaved, func(e *trace.Event) { e.Key = "Missed deposit" })
	}
	var f story.Failure
	switch allowed := n.owner == n.Name && n.lease.Serves(w.now); {
	case !allowed && (!x.NotServing || x.storeCalls > 0):
		f = w.whyNotRefused(x)
	case !served && !x.WalletFailed && allowed && w.now < n.promised:
		f = w.whyRefused(x)
	case x.NotServing && x.Balance != 0:
		f = story.Failure{
			Happened: fmt.Sprintf("%s returned ErrNotServing on %s, along with a balance.", x.Method, n.Name), Got: x.Balance, Want: 0,
			Lesson: "A member that may not serve doesn't know the balance, so it must not pass one on.",
		}
	case !served:
		return nil
	case x.Method == read && n.warm && x.storeCalls > 0:
		f = story.Failure{
			Misconception: "only-the-store-is-safe",
			Happened:      n.Name + " called the store for the balance, although it had the wallet in memory.",
			Lesson: "Reading the store can't be stale, but it misses the point: every request then costs a round trip to the database, " +
				"and the actor's memory is useless. Answer from memory, and let the lease decide when that is safe.",
		}
	case x.WalletFailed:
		f = story.Failure{
			Happened: fmt.Sprintf("%s returned no error on %s, although the wallet had failed.", x.Method, n.Name),
			Lesson:   "Return the errors of read and write, so that the client retries.",
		}
	case x.Method == deposit && !slices.Contains(x.Deposited, x.ID):
		f = story.Failure{
			Happened: fmt.Sprintf("%s acknowledged %s without passing it to the wallet.", n.Name, x.ID),
			Lesson:   "Only write saves a deposit, and it needs the deposit's own ID.",
		}
	case x.Balance < w.total+x.Amount || x.Balance > w.offered:
		f = story.Failure{
			Happened: fmt.Sprintf("%s is the owner and has a lease, but %s returned the wrong balance.", n.Name, x.Method),
			Got:      x.Balance, Want: w.total + x.Amount,
			Lesson: "Return what read and write return. They activate the wallet on a new owner, and keep the balance in memory up to date.",
		}
	default:
		return nil
	}
	if stale && f.Got == nil {
		f.Happened = fmt.Sprintf("%s answered with a stale balance of %d, but the acknowledged deposits add up to %d.", n.Name, x.Balance, w.total)
	}
	return &f
}

// whyNotRefused explains a request that a member should have refused right away.
func (w *World) whyNotRefused(x exchange) (f story.Failure) {
	n, question := x.node, x.question()
	state := "its lease had expired"
	if n.owner != n.Name {
		state = "placement picks " + n.owner
	}
	switch {
	case x.Err != "" && x.storeCalls == 0:
		return story.Failure{
			Happened: fmt.Sprintf("%s was right not to serve, but %s returned the wrong error.", n.Name, x.Method), Got: x.Err, Want: "ErrNotServing",
			Lesson: "That error tells the client to try another member. If you wrap it, use %w.",
		}
	case x.NotServing:
		f = story.Failure{
			Misconception: "the-check-can-come-last",
			Lesson:        "Check before you call read or write. Both can write to the store, which only the owner may do.",
		}
	case n.owner != n.Name:
		f = story.Failure{
			Misconception: "a-lease-makes-an-owner",
			Lesson:        "Every healthy member has a lease, so a lease doesn't make a member the owner. Check both before anything else.",
		}
	case question == nil:
		f = whyNotAsked(x)
	case question.Now != w.now:
		f.Lesson = wrongTime(*question, w.now)
	case !question.Result && x.storeCalls > 0 && x.Method == read:
		f = story.Failure{
			Misconception: "the-store-is-a-fallback",
			Lesson: "Serves returned false, and Balance went to the store. An activation writes, so the store rejects it once there " +
				"is a new owner. Return ErrNotServing, and the client asks the owner.",
		}
	case !question.Result:
		f.Lesson = fmt.Sprintf("Serves returned false, but %s didn't return ErrNotServing. A member needs both ownership and a lease.",
			x.Method)
	case n.untold != nil:
		f = n.untold.explain()
	}
	if f.Happened = fmt.Sprintf("%s served %s, although %s.", n.Name, x.Method, state); x.Err != "" {
		f.Happened = fmt.Sprintf("%s called the store in %s, although %s.", n.Name, x.Method, state)
	}
	return f
}

// whyNotAsked explains a request that was served without a call to Serves. The same method may call it in other runs.
func whyNotAsked(x exchange) story.Failure {
	n := x.node
	switch {
	case n.askedIn == "" && n.untold == nil:
		return story.Failure{Lesson: fmt.Sprintf("%s didn't call Serves for this request. "+
			"Every request needs both ownership and a lease, because an old view still names %s as the owner.", x.Method, n.Name)}
	case n.askedIn == "" && x.Method == read && x.storeCalls == 0:
		return story.Failure{Lesson: fmt.Sprintf("In the view that %s has, it is still the owner. A read from memory never reaches the store, "+
			"so the version check can't stop it. The lease could, but Balance didn't ask it.", n.Name)}
	case n.askedIn == "":
		return story.Failure{Lesson: fmt.Sprintf("In the view that %s has, it is still the owner, and %s didn't ask the lease.", n.Name, x.Method)}
	case n.askedIn == sent || n.askedIn == answered:
		return story.Failure{
			Misconception: "a-heartbeat-notices-expiry",
			Lesson: fmt.Sprintf("%s didn't call Serves. The latest call was in %s, at %v. A lease can expire between two heartbeats, "+
				"or during a pause, so every request must ask.", x.Method, n.askedIn, n.asked),
		}
	case x.Method == deposit:
		return story.Failure{
			Misconception: "only-reads-need-a-lease",
			Lesson: "Deposit didn't call Serves. The store keeps the money safe, but only by rejecting the old owner's writes. " +
				"ErrNotServing spares the store those writes, and sends the client to the owner.",
		}
	}
	return story.Failure{
		Misconception: "a-read-is-harmless",
		Lesson: fmt.Sprintf("Balance didn't call Serves this time. The latest call was in %s, at %v. A read from memory never reaches "+
			"the store, so only the lease can stop it, and every request must ask.", n.askedIn, n.asked),
		Otherwise: "Balance didn't call Serves for this request. Every request needs both ownership and a lease.",
	}.If(x.storeCalls == 0)
}

// whyRefused explains an error from an owner that had to serve.
func (w *World) whyRefused(x exchange) (f story.Failure) {
	n, question := x.node, x.question()
	switch {
	case question != nil && question.Now != w.now:
		f.Lesson = wrongTime(*question, w.now)
	case question != nil && question.Result && n.served && n.expired:
		f = story.Failure{
			Misconception: "an-expiry-is-final",
			Lesson: fmt.Sprintf("Serves returned false earlier, but true this time. A lease that has expired can be renewed, "+
				"so check whether %s still depends on the earlier answer.", x.Method),
		}
	case question != nil && question.Result:
		f.Lesson = fmt.Sprintf("Serves returned true, so check what else %s requires.", x.Method)
		if !n.served {
			f.Lesson += " A new owner has no wallet yet."
		}
	case n.untold != nil:
		f = n.untold.explain()
	default:
		f = story.Failure{
			Misconception: "a-refusal-is-final",
			Lesson:        string(x.Method) + " didn't call Serves. A lease that has expired can be renewed, so every request must ask again.",
		}
	}
	f.Happened = fmt.Sprintf("%s refused %s, although it is the owner and its heartbeats are answered.", n.Name, x.Method)
	return f
}

// question returns the member's first call to Serves during x, or nil.
func (x exchange) question() *LeaseCall {
	if i := slices.IndexFunc(x.LeaseCalls, func(c LeaseCall) bool { return c.Method == serves }); i >= 0 {
		return &x.LeaseCalls[i]
	}
	return nil
}

func wrongTime(c LeaseCall, now time.Duration) string {
	return fmt.Sprintf("At %v, your code passed %v to Lease.%s. Pass the current time, from m.Now().", now, c.Now, c.Method)
}

// An omission is a call to a member that didn't tell the lease exactly what had happened.
type omission struct {
	in   method
	want LeaseCall
	got  []LeaseCall
}

func findOmission(c Command, r Reply, now time.Duration) *omission {
	o := &omission{in: c.Method, want: LeaseCall{Method: c.Method, Number: c.Number, Now: now}}
	o.got = slices.DeleteFunc(slices.Clone(r.LeaseCalls), func(c LeaseCall) bool { return c.Method == serves })
	if isNews := c.Method == sent || c.Method == answered; isNews && slices.Equal(o.got, []LeaseCall{o.want}) || !isNews && len(o.got) == 0 {
		return nil
	}
	return o
}

func (o *omission) explain() story.Failure {
	var calls []string
	for _, c := range o.got {
		calls = append(calls, fmt.Sprintf("Lease.%s(%d, %v)", c.Method, c.Number, c.Now))
	}
	switch {
	case len(o.got) == 0:
		return story.Failure{
			Misconception: "the-lease-sees-the-heartbeats",
			Lesson: fmt.Sprintf("Your %s didn't call Lease.%[1]s. The lease knows only what your member tells it, and it needs to learn "+
				"of each heartbeat and each ok when it happens.", o.in),
		}
	case len(o.got) == 1 && o.got[0].Method == o.in && o.got[0].Number == o.want.Number:
		return story.Failure{Lesson: wrongTime(o.got[0], o.want.Now)}
	}
	return story.Failure{
		Misconception: "a-heartbeat-is-an-answer",
		Lesson: fmt.Sprintf("At %v, your %s called %s. Tell the lease only what has just happened: a heartbeat in Sent, and its ok in Answered.",
			o.want.Now, o.in, strings.Join(calls, " and ")),
	}
}
