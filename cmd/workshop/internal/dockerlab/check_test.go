//go:build unix

package dockerlab_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/cmd/internal/checker"
	"github.com/protocluster/workshop/cmd/workshop/internal/dockerlab"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/internal/soak"
)

func at(ms int) time.Time { return start.Add(time.Duration(ms) * time.Millisecond) }

// failover returns the client's report on three users, when the member hosting one of
// them is killed at 2 s.
func failover() *checker.Report {
	r := &checker.Report{
		Since: start, Until: at(5000), Users: 3, Epoch: 8, Members: []string{"member-1", "member-3"},
		Homes:   map[string]string{"1": "member-1", "2": "member-1", "3": "member-3"},
		Outages: []checker.Outage{{User: "2", From: at(2100), To: at(3200)}},
		Views:   []checker.View{{At: at(3000), Epoch: 8, Members: []string{"member-1", "member-3"}}},
	}
	for ms := 0; ms < 5000; ms += 250 {
		c := checker.Cell{At: at(ms), Answers: map[string]int{"member-1": 1, "member-2": 1, "member-3": 1}, Counts: checker.Counts{Answered: 3, Recorded: 1}}
		if ms >= 2000 {
			c.Answers = map[string]int{"member-1": 1, "member-3": 1}
			c.Counts.Answered = 2
		}
		if ms >= 2000 && ms < 3250 {
			c.Unavailable, c.Counts.Unknown = 1, 1
		}
		if ms == 3000 {
			c.Begun = map[string]checker.Wave{"member-1": {N: 1, First: at(3100), Last: at(3150)}}
		}
		r.Cells = append(r.Cells, c)
	}
	return r
}

func killed() dockerlab.Action {
	return dockerlab.Action{At: at(2000), Verb: dockerlab.Kill, Who: "member-2", Took: 200 * time.Millisecond}
}

func (f *fake) checks() *dockerlab.Checked {
	f.t.Helper()
	c, err := f.Check(f.t.Context())
	if err != nil {
		f.t.Fatal(err)
	}
	return c
}

func TestCheck_ReportsFailover(t *testing.T) {
	f := machine(t, "none) ;;")
	f.runs(1, 1)
	f.sees(failover())
	f.did(killed())
	c := f.checks()
	const want = `  member-1    ████████████████████
  member-2    ████████
  member-3    ████████████████████
  unavailable         █████
                      ^             each column is 250ms

     +0.00 s  you       kill member-2 (Docker took 0.20 s)
     +0.10 s  client    outage begins, affecting 1 user
     +1.00 s  view      epoch 8: without member-2
     +1.10 s  member-1  activates 1 user within 0.05 s
     +1.20 s  client    all users are available again after 1.10 s`
	var got []string
	for line := range strings.Lines(c.Timeline) {
		got = append(got, strings.TrimRight(line, " \n"))
	}
	if strings.Join(got, "\n") != want {
		t.Errorf("timeline =\n%s\nwant\n%s", c.Timeline, want)
	}
	if !c.OK() || !c.Facts.Evicted || c.Facts.Begun != 1 || c.Facts.Back != 1200*time.Millisecond || c.Facts.OnVictim != 1 {
		t.Errorf("facts = %+v, OK %v; want a removal, one activation, 1.2s, one user on the victim", c.Facts, c.OK())
	}
	var findings []string
	for _, finding := range c.Findings {
		findings = append(findings, finding.Text)
	}
	for _, text := range []string{
		"48 requests succeeded; 0 were not executed, 5 had an unknown outcome", "0 of 20 acknowledged writes were lost",
		"1 of 3 users was unavailable; the longest outage lasted 1.10 s", "available again 1.20 s after the first action",
	} {
		if !strings.Contains(strings.Join(findings, "\n"), text) {
			t.Errorf("findings do not contain %q:\n%s", text, strings.Join(findings, "\n"))
		}
	}
	if again := f.checks(); strings.Contains(again.Timeline, "kill member-2") {
		t.Errorf("the next check repeated the same events:\n%s", again.Timeline)
	}
}

// Recovery time runs until the last outage ends, even if all users responded in between.
func TestCheck_RecoveryEndsWithLastOutage(t *testing.T) {
	f := machine(t, "none) ;;")
	f.runs(1, 1)
	r := failover()
	r.Outages = append(r.Outages, checker.Outage{User: "1", From: at(4000), To: at(4500)})
	f.sees(r)
	f.did(killed())
	if c := f.checks(); c.Facts.Back != 2500*time.Millisecond {
		t.Errorf("recovery took %v, want 2.5s", c.Facts.Back)
	}
}

// After the host sleeps, its clock can differ from that of Docker's virtual machine.
func TestCheck_ClockSkew(t *testing.T) {
	const ahead = 30 * time.Second
	f := machine(t, "none) ;;")
	f.runs(1, 1)
	f.sees(failover())
	f.Now = func() time.Time { return at(5000).Add(ahead) }
	kill := killed()
	kill.At = kill.At.Add(ahead)
	f.did(kill)
	if c := f.checks(); c.Facts.Back != 1200*time.Millisecond || c.Facts.OnVictim != 1 || !c.Facts.Evicted {
		t.Errorf("facts = %+v, want the same as with synchronized clocks", c.Facts)
	}
}

// A slow docker exec must not be mistaken for clock skew.
func TestCheck_DockerIsSlow(t *testing.T) {
	f := machine(t, "none) ;;")
	f.runs(1, 1)
	f.sees(failover())
	f.did(killed())
	calls := 0
	f.Now = func() time.Time { // each query takes ten seconds, and the client replies at the end
		calls++
		return at(5000 - 10_000*(calls%2))
	}
	if c := f.checks(); c.Facts.Back != 1200*time.Millisecond || c.Facts.OnVictim != 1 {
		t.Errorf("facts = %+v, want the same as with synchronized clocks", c.Facts)
	}
}

func TestCheck_DetectsViolations(t *testing.T) {
	rows := []struct {
		name string
		edit func(r *checker.Report)
		want string
	}{
		{"double activation", func(r *checker.Report) { r.Violations = violation(checker.Overlap) }, "1 user was active in two places at once"},
		{"stale reply", func(r *checker.Report) { r.Violations = violation(checker.Stale) }, "2 replies came from stale activations"},
		{"lost write", func(r *checker.Report) { r.Violations = violation(checker.Lost) }, "2 of 20 acknowledged writes were lost"},
		{"lost visit", func(r *checker.Report) {
			r.Violations, r.Cells[0].Counts.Visited = violation(checker.Forgotten), 9
		}, "2 of 9 acknowledged visits, stored in PostgreSQL, were lost"},
		{"long outage", func(r *checker.Report) { r.Outages = []checker.Outage{{User: "2", From: at(1), To: at(20001)}} }, "the longest outage lasted 20.00 s"},
		{"no replies", func(r *checker.Report) { r.Cells = nil }, "0 requests succeeded"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			f := machine(t, "none) ;;")
			f.runs(1, 1)
			r := failover()
			row.edit(r)
			f.sees(r)
			f.did(killed())
			c := f.checks()
			var broken []string
			for _, finding := range c.Findings {
				if !finding.OK {
					broken = append(broken, finding.Text)
				}
			}
			if c.OK() || len(broken) != 1 || !strings.Contains(broken[0], row.want) {
				t.Errorf("failed findings = %q, want one containing %q", broken, row.want)
			}
			if len(r.Violations) > 0 && !strings.Contains(c.Timeline, "VIOLATED") {
				t.Errorf("timeline does not show the violation:\n%s", c.Timeline)
			}
		})
	}
}

// The verdict on availability depends on what the injected faults should cause.
func TestCheck_ComparesOutagesWithFaults(t *testing.T) {
	cut := func(verb dockerlab.Verb, who, with string) dockerlab.Action {
		return dockerlab.Action{At: at(2000), Verb: verb, Who: who, With: with}
	}
	consul := []dockerlab.Action{cut(dockerlab.Partition, "member-2", "consul"), cut(dockerlab.Heal, "member-2", "consul")}
	split := []dockerlab.Action{cut(dockerlab.Partition, "member-1", "member-2"), cut(dockerlab.Heal, "member-2", "member-1")}
	for _, row := range []struct {
		name          string
		actions       []dockerlab.Action
		users, millis int
		load          string
		verdict, want string
	}{
		{"Consul cut", consul, 995, 2000, "0", "FAIL", "should leave every user available, but 995 users waited"},
		{"Consul cut, overloaded", consul, 995, 2000, "9999", "warn", "this machine is overloaded"},
		{"Consul cut, slow replies", consul, 995, 400, "0", "warn", "slow replies count as outages too"},
		{"split", split, 1, 2000, "0", "FAIL", "should leave every user available"},
		{"two cuts", slices.Concat(consul, split), 995, 2000, "0", "ok", "can affect any user"},
		{"kill", []dockerlab.Action{killed()}, 340, 2000, "0", "ok", "as expected"},
		{"kill affects everyone", []dockerlab.Action{killed()}, 995, 2000, "0", "FAIL", "only its own users"},
		{"database", []dockerlab.Action{cut(dockerlab.Kill, "postgres", "")}, 1000, 3000, "0", "ok", "every user needs PostgreSQL"},
		{"no fault", nil, 995, 2000, "0", "warn", "the lab injected no fault"},
	} {
		t.Run(row.name, func(t *testing.T) {
			f := machine(t, "none) ;;")
			f.runs(1, 1)
			fixture.Write(t, f.root, "loadavg", row.load)
			r := failover()
			r.Users, r.Outages = 1000, nil
			for user := range row.users {
				r.Outages = append(r.Outages, checker.Outage{User: fmt.Sprint(user), From: at(2000), To: at(2000 + row.millis)})
			}
			f.sees(r)
			f.did(row.actions...)
			all := f.checks().Findings
			got := all[slices.IndexFunc(all, func(f dockerlab.Finding) bool { return strings.Contains(f.Text, "unavailable; the longest") })]
			if got.OK == (row.verdict == "FAIL") || got.Warn != (row.verdict == "warn") || !strings.Contains(got.Text, row.want) {
				t.Errorf("finding = %+v, want %s with %q", got, row.verdict, row.want)
			}
		})
	}
}

func violation(kind checker.Kind) []checker.Violation {
	return slices.Repeat([]checker.Violation{{At: at(2500), Kind: kind, User: "2", Member: "member-2", Text: "too late"}}, 2)
}

func TestCheck_ScoresThePrediction(t *testing.T) {
	f := machine(t, "none) ;;")
	f.runs(1, 1)
	f.sees(failover())
	s, err := dockerlab.FindScenario("kill")
	if err != nil {
		t.Fatal(err)
	}
	// correct: no statement comes true
	p := &dockerlab.Prediction{Scenario: s.Name, Sure: slices.Repeat([]float64{0}, len(s.Statements))}
	if err := f.Predict(p); err != nil {
		t.Fatal(err)
	}
	c := f.checks()
	if c.Prediction == nil || c.Scenario.Name != "kill" {
		t.Fatalf("prediction = %v for scenario %v, want one for kill", c.Prediction, c.Scenario)
	}
	if got := c.Prediction.Score(*c.Scenario, c.Facts); got != 0 {
		t.Errorf("score of a perfect prediction = %v, want 0", got)
	}
	p.Sure = slices.Repeat([]float64{0.5}, len(s.Statements))
	if got := p.Score(s, c.Facts); fmt.Sprintf("%.3f", got) != "0.250" {
		t.Errorf("score of a 50/50 prediction = %v, want 0.25", got)
	}
	if again := f.checks(); again.Prediction != nil {
		t.Error("the prediction was scored twice")
	}
}

// Every statement of every scenario can be either true or false.
func TestScenarios_StatementsDependOnFacts(t *testing.T) {
	quiet := &dockerlab.Facts{Users: 3}
	loud := &dockerlab.Facts{Users: 3, Overlaps: 1, Stale: 1, Lost: 1, Forgotten: 1, Begun: 30, Evicted: true,
		Total: checker.Counts{Unknown: 1}, OutageSummary: checker.OutageSummary{Users: 3, Longest: time.Minute}}
	for _, s := range dockerlab.Scenarios() {
		for _, statement := range s.Statements {
			if statement.True(quiet) == statement.True(loud) {
				t.Errorf("%s: %q does not depend on the facts", s.Name, statement.Text)
			}
		}
	}
	if _, err := dockerlab.FindScenario("flood"); err == nil || !strings.Contains(err.Error(), "kill, zombie, consul, split, rolling, database") {
		t.Errorf("FindScenario(flood) = %v, want an error that lists the scenarios", err)
	}
}

func TestCheck_KeepsPredictionOfDistortedRun(t *testing.T) {
	duringFault := killed()
	duringFault.Load = "load average 20 on 2 CPUs"
	for name, row := range map[string]struct {
		load    string
		actions []dockerlab.Action
	}{
		"overloaded now":              {"9999", []dockerlab.Action{killed()}},
		"overloaded during the fault": {"0", []dockerlab.Action{duringFault}},
		"slow replies":                {"0", []dockerlab.Action{{Verb: dockerlab.Partition, Who: "member-2", With: "consul"}}},
	} {
		t.Run(name, func(t *testing.T) {
			f := machine(t, "none) ;;")
			f.runs(1, 1)
			fixture.Write(t, f.root, "loadavg", row.load)
			r := failover()
			r.Users, r.Outages = 1000, []checker.Outage{{User: "1", From: at(2000), To: at(2400)}}
			f.sees(r)
			if err := f.Predict(&dockerlab.Prediction{Scenario: "kill"}); err != nil {
				t.Fatal(err)
			}
			for i := range row.actions {
				row.actions[i].At = time.Now()
			}
			f.did(row.actions...)
			if c := f.checks(); c.Prediction != nil || !strings.Contains(c.Unscored, "lab up -users 200") {
				t.Errorf("prediction = %v, unscored = %q; want no score, and advice", c.Prediction, c.Unscored)
			}
			if c := f.checks(); c.Prediction == nil && c.Unscored == "" {
				t.Error("the prediction was not kept")
			}
		})
	}
}

func TestCheck_SuggestsFewerUsersIfTheReportTimesOut(t *testing.T) {
	f := machine(t, `exec*) mkdir $ROOT/asked || { echo "context deadline exceeded"; exit 1; }; cat $ROOT/report ;;`)
	f.runs(1, 1)
	f.sees(failover())
	if _, err := f.Check(t.Context()); err == nil || !strings.Contains(err.Error(), "lab up -users 200") {
		t.Errorf("Check returned %v, want a suggestion of -users", err)
	}
}

func TestCheck_SuggestsFewerUsersIfTheWaitEndsWithoutAReport(t *testing.T) {
	if !soak.Long() {
		t.Skip("waits 30 s for a report")
	}
	f := machine(t, `exec*) mkdir $ROOT/asked && exec sleep 60; cat $ROOT/report ;;`)
	f.runs(1, 1)
	r := failover()
	r.Users = 1000
	f.sees(r)
	findings := f.checks().Findings
	if last := findings[len(findings)-1]; last.OK || !strings.Contains(last.Text, "lab up -users 200") {
		t.Errorf("the last finding is %+v, want a failure that suggests -users", last)
	}
}
