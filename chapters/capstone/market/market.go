// Package market is the API of the capstone's resale service: the service in market.proto, the code
// generated from it, and the client and scenarios with which it is tested.
package market

import (
	"context"
	"time"
)

// SettleWithin is how long a purchase may take to settle after the last fault has ended.
const SettleWithin = 2 * time.Minute

// MaxScenarios is the number of scenarios that a learner may submit, and MaxRuns is the number of
// runs in which Explore must be able to search each of them.
const (
	MaxScenarios = 3
	MaxRuns      = 180
)

// A Scenario is the part of a testkit.Scenario that doesn't depend on the service under test.
//
// Every run starts at a show at which ann has bought seats 7 and 8, and no other seat is taken. Nothing
// is on offer, all wallets are empty, and no charges are on record. The provider takes 300 ms to respond.
type Scenario struct {
	// Claim states what the scenario checks, as a sentence.
	Claim string
	// Run makes requests while faults are injected. An error fails the test.
	Run func(ctx context.Context, c *Client) error
	// Check verifies the outcome once the faults are over. After an error it is called again, and
	// the test fails if it still returns one after [SettleWithin]. It should therefore only read.
	Check func(ctx context.Context, c *Client) error
}
