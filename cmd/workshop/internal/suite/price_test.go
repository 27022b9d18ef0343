package suite

import (
	"reflect"
	"testing"
)

func TestCollect_CostMetricsAreSeparate(t *testing.T) {
	const (
		run      = `01_one "Action":"run","Test":"TestPrice"`
		scenario = `01_one "Action":"attr","Test":"TestPrice","Key":"scenario","Value":"Two ask."`
		costs    = `01_one "Action":"attr","Test":"TestPrice","Key":"price","Value":"{\"what\":\"questions\",\"is\":2,\"least\":1,\"why\":\"w\"}"`
		costlier = `01_one "Action":"attr","Test":"TestPrice","Key":"price","Value":"{\"what\":\"questions\",\"is\":3,\"least\":1,\"why\":\"w\"}"`
		passes   = `01_one "Action":"pass","Test":"TestPrice"`
		fails    = `01_one "Action":"fail","Test":"TestPrice"`
		skips    = `01_one "Action":"skip","Test":"TestPrice"`
		says     = `01_one "Action":"output","Test":"TestPrice","Output":"    no\n"`
		over     = `01_one "Action":"pass","Elapsed":0.5`
	)
	counted := []Cost{{What: "questions", Is: 2, Least: 1, Why: "w"}}
	for name, row := range map[string]struct {
		events []string
		want   *Price
	}{
		"not requested": {[]string{run, skips, over}, nil},
		"stable":        {[]string{run, scenario, costs, costs, passes, over}, &Price{Ended: Passed, Scenario: "Two ask.", Costs: counted}},
		"unstable":      {[]string{run, costs, costlier, passes, over}, &Price{Ended: Passed, Costs: counted, Nondeterministic: true}},
		"failure":       {[]string{run, says, fails, over}, &Price{Ended: Failed, Output: []string{"    no"}}},
		"crash":         {[]string{run, costs, over}, &Price{Ended: Unfinished, Costs: counted}},
	} {
		r := read(t, row.events...)[0]
		if !reflect.DeepEqual(r.Price, row.want) || len(r.Tests) > 0 {
			t.Errorf("%s: price %+v, tests %v, want %+v and none", name, r.Price, r.Tests, row.want)
		}
	}
}
