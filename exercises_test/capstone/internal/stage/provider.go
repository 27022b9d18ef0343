package stage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// An Outage is a way in which the provider fails.
type Outage int

// During an outage, every charge fails with a timeout.
const (
	Working       Outage = iota
	LoseRequests         // nothing is charged
	LoseResponses        // the charge is made or declined as usual
)

// providerPrefix starts every error of the provider, which is how they are recognized in logs.
const providerPrefix = "payments: "

var errTimeout = fmt.Errorf(providerPrefix+"the provider timed out: %w", context.DeadlineExceeded)

// A Provider is a [payments.Fake] that can have outages, and that records what it is asked.
type Provider struct {
	payments.Fake

	note       func(text string) // may be nil
	unanswered atomic.Bool       // Explore has lost a request or a response

	mu       sync.Mutex
	outages  map[string]Outage // by customer, or "" for everyone
	attempts []Attempt
}

// An Attempt is one call of a [Provider].
type Attempt struct {
	payments.Charge

	At    time.Time
	Lost  bool             // the request didn't reach the provider
	First *payments.Charge // the earlier charge that reached the provider with the same key, or nil
	Err   error
	// Impatience is how long the caller waited, if its own deadline passed while the provider was working.
	Impatience time.Duration

	ended bool
}

// Took reports whether the attempt took money.
func (a Attempt) Took() bool { return !a.Lost && a.First == nil && a.Card != payments.Declined }

// Conflicts reports whether the attempt reused the key of a different charge.
func (a Attempt) Conflicts() bool { return !a.Lost && a.First != nil && *a.First != a.Charge }

func (a Attempt) String() string {
	key, result := "no key", "declined"
	if a.Key != "" {
		key = fmt.Sprintf("key %q", a.Key)
	}
	switch {
	case a.Lost:
		result = "the request is lost"
	case a.Conflicts():
		result = "error, because the key belongs to a different charge"
	case a.First != nil:
		result = "a repeat, so nothing is charged"
	case a.Took():
		result = "charged"
	}
	if a.Impatience > 0 {
		result += fmt.Sprintf(", but the caller's deadline passes after %v", a.Impatience)
	} else if a.failed() && !a.Lost && !a.Conflicts() {
		result += ", but the response is lost"
	}
	return fmt.Sprintf("provider: %s from %s, card %q, %s: %s", crowd.Dollars(a.Cents), a.Customer, a.Card, key, result)
}

func (a Attempt) failed() bool { return a.Err != nil && !errors.Is(a.Err, payments.ErrDeclined) }

// Quiet keeps the provider's attempts out of the story. Call it before the first charge.
func (p *Provider) Quiet() { p.note = nil }

// Fail starts an outage, or ends it if the argument is Working. The customer "" stands for everyone.
func (p *Provider) Fail(customer string, outage Outage) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.outages == nil {
		p.outages = map[string]Outage{}
	}
	p.outages[customer] = outage
}

// Charge implements [payments.Provider].
func (p *Provider) Charge(ctx context.Context, c payments.Charge) error {
	_, err := p.charge(ctx, c)
	return err
}

func (p *Provider) charge(ctx context.Context, c payments.Charge) (receipt, error) {
	i, outage := p.begin(c)
	return p.complete(ctx, c, i, outage)
}

func (p *Provider) complete(ctx context.Context, c payments.Charge, i int, outage Outage) (receipt, error) {
	var err error
	if outage != LoseRequests {
		err = p.Fake.Charge(ctx, c)
	}
	if outage != Working {
		select {
		case <-time.After(200 * time.Millisecond):
		case <-ctx.Done():
		}
		err = errTimeout
	}
	if text, isNew := p.end(i, err); isNew && p.note != nil {
		p.note(text)
	}
	return p.receipt(i), err
}

func (p *Provider) begin(c payments.Charge) (index int, outage Outage) {
	p.mu.Lock()
	defer p.mu.Unlock()
	outage = cmp.Or(p.outages[c.Customer], p.outages[""])
	a := Attempt{Charge: c, At: time.Now(), Lost: outage == LoseRequests}
	if i := slices.IndexFunc(p.attempts, func(b Attempt) bool { return !b.Lost && b.Key == c.Key }); i >= 0 && c.Key != "" {
		a.First = new(p.attempts[i].Charge)
	}
	p.attempts = append(p.attempts, a)
	return len(p.attempts) - 1, outage
}

// end records the result of an attempt and describes it. It reports whether the attempt differs
// from the earlier ones or took money.
func (p *Provider) end(index int, err error) (text string, isNew bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	a := &p.attempts[index]
	a.Err, a.ended = err, true
	if errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, errTimeout) {
		a.Impatience = time.Since(a.At).Round(time.Millisecond)
	}
	return a.String(), a.Took() || !slices.ContainsFunc(p.attempts[:index], a.resembles)
}

func (a Attempt) resembles(b Attempt) bool {
	return a.Charge == b.Charge && a.Lost == b.Lost && (a.First == nil) == (b.First == nil) && a.failed() == b.failed()
}

// Attempts returns the attempts to charge a customer, or to charge anyone if customer is "".
func (p *Provider) Attempts(customer string) []Attempt {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.attempts), func(a Attempt) bool { return customer != "" && a.Customer != customer })
}

// failing reports whether the latest attempt to charge some customer failed.
func (p *Provider) failing() bool {
	latest := map[string]bool{}
	for _, a := range p.Attempts("") {
		latest[a.Customer] = a.failed()
	}
	for _, failed := range latest {
		if failed {
			return true
		}
	}
	return false
}

// amend adds a misuse of the provider to f, unless the test has recognized the mistake.
func (p *Provider) amend(f story.Failure, customer string) story.Failure {
	fact, lesson := p.misuse(customer)
	if fact != "" && f.Misconception == "" {
		f.Happened += " " + fact
		f.Lesson = lesson
	}
	return f
}

// misuse describes a charge of the customer whose last attempt failed through the caller's own mistake. If customer
// is "", it considers only the latest attempt of all, because an earlier one may have nothing to do with the failure.
func (p *Provider) misuse(customer string) (fact, lesson string) {
	seen := map[payments.Charge]bool{}
	for _, a := range slices.Backward(p.Attempts(customer)) {
		if !a.ended || seen[a.Charge] {
			continue
		}
		seen[a.Charge] = true
		if fact, lesson = a.misuse(); fact != "" || customer == "" {
			break
		}
	}
	return fact, lesson
}

func (a Attempt) misuse() (fact, lesson string) {
	switch {
	case a.Conflicts():
		const text = "The provider rejects the key %q for %s, because it first came with %s."
		return fmt.Sprintf(text, a.Key, describe(a.Charge), describe(*a.First)),
			"Each purchase needs a key of its own, and every attempt with that key must have the same card and amount."
	case a.Impatience > 0 && a.Impatience <= 3*time.Second && a.First != nil:
		return fmt.Sprintf("Your code keeps giving up on the provider after %v.", a.Impatience),
			"The provider may take three seconds to answer, even for a repeat. Which deadline does the context of your call have?"
	}
	return "", ""
}

// abandoned returns the last attempt with one of the customer's good cards, if the provider left its outcome unknown.
func (p *Provider) abandoned(customer string) (Attempt, bool) {
	seen := map[string]bool{payments.Declined: true}
	for _, a := range slices.Backward(p.Attempts(customer)) {
		if !seen[a.Card] && a.failed() && !a.Conflicts() {
			return a, true
		}
		seen[a.Card] = true
	}
	return Attempt{}, false
}

func describe(c payments.Charge) string {
	return fmt.Sprintf("%s from %s with card %q", crowd.Dollars(c.Cents), c.Customer, c.Card)
}

// A line connects one member to the provider.
type line struct {
	charge func(context.Context, payments.Charge) error
	dead   atomic.Bool
}

// Charge implements [payments.Provider]. The goroutines of a killed member keep running, although
// they can't save or send anything. A decline takes no money and ends their retry loops.
func (l *line) Charge(ctx context.Context, c payments.Charge) error {
	if l.dead.Load() {
		return payments.ErrDeclined
	}
	return l.charge(ctx, c)
}
