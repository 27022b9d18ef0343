// Package payments is the capstone's payment provider: an external system that takes part
// in none of the box office's transactions. No real money is involved.
package payments

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"sync"
	"time"
)

// A Provider charges cards.
type Provider interface {
	// Charge returns nil if the card was charged, and ErrDeclined if it was not and never
	// will be. After any other error, the outcome is unknown.
	Charge(ctx context.Context, c Charge) error
}

// A Charge is a request to take money from a card.
type Charge struct {
	// Key is an optional idempotency key. Repeating a charge with the same key returns the
	// first outcome and takes no more money. Using the key for a different charge is an error.
	Key      string
	Customer string
	Card     string
	Cents    int64
}

// ErrDeclined reports that the card was declined.
var ErrDeclined = errors.New("payments: the card was declined")

// Test cards. Every other card is accepted.
const (
	Declined = "declined" // is always declined
	Flaky    = "flaky"    // is charged, but the first response to each key is lost
	Slow     = "slow"     // is charged, but the response takes three seconds
)

// A Fake is an in-memory [Provider]. The zero value is ready to use.
type Fake struct {
	// Latency is the time between taking the money and responding.
	Latency time.Duration

	mu      sync.Mutex
	keys    map[string]Charge
	charged map[string]int64
}

// Charge implements [Provider].
func (f *Fake) Charge(ctx context.Context, c Charge) error {
	err, latency := f.record(c), f.Latency
	if c.Card == Slow {
		latency = 3 * time.Second
	}
	select {
	case <-time.After(latency):
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (f *Fake) record(c Charge) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.keys == nil {
		f.keys, f.charged = map[string]Charge{}, map[string]int64{}
	}
	first, repeated := f.keys[c.Key]
	if c.Key != "" {
		f.keys[c.Key] = cmp.Or(first, c)
	}
	switch {
	case repeated && first != c:
		return errors.New("payments: the key was already used for a different charge")
	case c.Card == Declined:
		return ErrDeclined
	case repeated:
		return nil
	}
	f.charged[c.Customer] += c.Cents
	if c.Card == Flaky {
		return errors.New("payments: timed out waiting for the response")
	}
	return nil
}

// Charged returns the total taken from each customer's cards, in cents.
func (f *Fake) Charged() map[string]int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return maps.Clone(f.charged)
}
