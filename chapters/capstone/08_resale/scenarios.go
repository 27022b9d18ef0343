package resale

import "github.com/protocluster/workshop/chapters/capstone/market"

// Scenarios returns scenarios that pass on every resale service that keeps the rules, and that find the
// bugs in the others. It is called before every run, so its variables start afresh.
func Scenarios() []market.Scenario {
	// Add your scenarios here.
	return nil
}
