package suite

import (
	"encoding/json"
	"slices"
	"strings"
)

// PriceTest is the name of the test that measures an exercise's cost metrics. It does not
// affect whether the exercise is solved, so it is not included in [Result.Tests].
const PriceTest = "TestPrice"

// OnlyPrice is an [Options.Run] pattern that selects only [PriceTest].
const OnlyPrice = "^" + PriceTest + "$"

// Price holds the cost metrics of one scenario.
type Price struct {
	Ended            Outcome // Unfinished if the test binary crashed first
	Scenario         string  // short description of the scenario
	Costs            []Cost
	Nondeterministic bool     // the costs differed between runs
	Output           []string // failure output
}

// Cost is one metric, as reported by package exercises_test/internal/price.
type Cost struct {
	What   string `json:"what"` // short name
	Is     int64  `json:"is"`
	Least  int64  `json:"least"`  // theoretical minimum
	Timed  bool   `json:"timed"`  // Is and Least are in nanoseconds
	Why    string `json:"why"`    // why Least is the minimum
	Source string `json:"source"` // cause of the cost above Least, if known
}

// addPrice processes an event from PriceTest.
func (r *Result) addPrice(e event) {
	if r.Price == nil && e.Action != "skip" {
		r.Price = &Price{Ended: Unfinished}
	}
	p := r.Price
	switch e.Action {
	case "attr":
		p.attribute(e.Key, e.Value)
	case "output":
		if line := strings.TrimRight(e.Output, "\n"); isTestOutput(line) {
			p.Output = append(p.Output, line)
		}
	case "pass", "fail":
		if e.Test == PriceTest {
			p.Ended = worse(p.Ended, Outcome(e.Action))
		}
	case "skip":
		r.Price = nil // cost metrics were not requested
	}
}

func (p *Price) attribute(key, value string) {
	var c Cost
	switch {
	case key == "scenario":
		p.Scenario = value
	case key != "price" || json.Unmarshal([]byte(value), &c) != nil:
	default:
		i := slices.IndexFunc(p.Costs, func(before Cost) bool { return before.What == c.What })
		if i < 0 {
			p.Costs = append(p.Costs, c)
			return
		}
		p.Nondeterministic = p.Nondeterministic || p.Costs[i] != c
	}
}
