package payments_test

import (
	"testing"

	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
)

func TestBuy_SurvivesRandomCustomers(t *testing.T) {
	stage.Random(t, stage.Workload{Claim: "Random customers lose no seats and no money while members, the store and the provider fail.", Seeds: 8, Payments: true, Read: "the-invariant"})
}

func TestBuy_SurvivesRandomLookalikes(t *testing.T) {
	stage.Random(t, stage.Workload{Claim: "Random customers with similar names, who often buy at the same instant, lose no seats and no money.", Seeds: 3, Payments: true, Alike: true, Read: separate})
}
