// Package theater is the API of the capstone's box office: the services in theater.proto,
// the code generated from them, and what a box office receives from the program that runs it.
package theater

import (
	"time"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

const (
	// House is the number of seats in a show. They are numbered from 1.
	House = 200
	// Price is the price of a seat, in cents.
	Price = 50_00
	// MaxDeposit is the largest amount that a wallet accepts at a time, in cents.
	MaxDeposit = 1000_00
)

// Env holds the dependencies and settings of a box office.
type Env struct {
	Store    state.Store       // shared by all members
	Payments payments.Provider // charges cards
	HoldFor  time.Duration     // how long an unpaid seat is held; ten minutes in production
}
