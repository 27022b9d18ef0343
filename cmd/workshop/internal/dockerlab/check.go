package dockerlab

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/internal/checker"
	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

// Checked is the result of a check, based on what the client observed.
type Checked struct {
	Facts    *Facts
	Findings []Finding
	Timeline string // text chart of what happened
	Credit   string // whose code the findings depend on
	File     string // path of the full report

	Scenario   *Scenario // the scenario that Prediction is about, or nil
	Prediction *Prediction
	Unscored   string // why a prediction was kept for the next check instead, and what to do, or ""
}

// Finding reports whether one of the cluster's guarantees held.
type Finding struct {
	OK    bool
	Text  string
	Warn  bool `json:",omitempty"` // OK, but worse than the faults should cause; Text explains why
	Late  bool `json:",omitempty"` // not OK, but only because something took too long; no data was at risk
	Early bool `json:",omitempty"` // OK, but only because it is too early to tell
}

// Outcome returns the outcome that the fields of f stand for. Those are the format of the JSON report.
func (f Finding) Outcome() labproc.Outcome {
	switch {
	case !f.OK:
		return labproc.Failed
	case f.Warn:
		return labproc.Warned
	case f.Early:
		return labproc.Pending
	}
	return labproc.Passed
}

// OK reports whether every guarantee held.
func (c *Checked) OK() bool {
	return !slices.ContainsFunc(c.Findings, func(f Finding) bool { return !f.OK })
}

// Check waits up to 30 seconds for all users to respond, then evaluates what happened
// since the last check or prediction. The next check starts from this point.
func (l *Lab) Check(ctx context.Context) (*Checked, error) {
	s, err := l.running(ctx)
	if err != nil {
		return nil, err
	}
	settle := l.settle(ctx)
	history, err := l.files.actions()
	if err != nil {
		return nil, err
	}
	actions, since := actionsSince(history, s.Since), s.Since
	if len(actions) > 0 && actions[0].At.Add(-margin).After(since) {
		since = actions[0].At.Add(-margin)
	}
	r, err := l.Report(ctx, since)
	if err != nil {
		return nil, fmt.Errorf("%w%s", errors.Join(settle, err), timeoutNote(err, l.advice.relief(0)))
	}
	relief := l.advice.relief(r.Users)
	load := l.loadDuring(actions)
	overload := overloadNote(load, relief)
	c := evaluate(s.Code, r, actions, overload)
	c.Findings = append(c.Findings, departures(r, history, overload))
	if settle != nil {
		c.Findings = append(c.Findings, Finding{Text: settle.Error() + cmp.Or(overload, timeoutNote(settle, relief))})
	}
	switch p := s.Prediction; {
	case p == nil:
	case load != "":
		c.Unscored = fmt.Sprintf("this machine was overloaded (%s); %s", load, relief)
	case len(actions) > 0 && slices.ContainsFunc(c.Findings, func(f Finding) bool { return f.Warn }):
		c.Unscored = "slow replies distorted the run, as the warning shows; " + relief
	default:
		scenario, err := FindScenario(p.Scenario)
		if err != nil {
			return nil, err
		}
		c.Scenario, c.Prediction, s.Prediction = &scenario, p, nil
	}
	if err := l.files.saveCheck(c, r, actions); err != nil {
		return nil, err
	}
	s.Since = time.Now()
	return c, l.files.saveState(s)
}

// settle waits until every user responds.
func (l *Lab) settle(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	var latest *checker.Report // the deadline may interrupt the last request
	for {
		r, err := l.Report(ctx, time.Now())
		if err == nil && r.Unavailable == 0 {
			return nil
		}
		latest = cmp.Or(r, latest)
		select {
		case <-time.After(200 * time.Millisecond):
			continue
		case <-ctx.Done():
		}
		if latest == nil {
			return err
		}
		return fmt.Errorf("after 30 s, %d of %d users are still unavailable", latest.Unavailable, latest.Users)
	}
}

// evaluate compares the client's observations with the cluster's guarantees. The
// overload note is empty unless the machine is overloaded.
func evaluate(code labproc.Code, r *checker.Report, actions []Action, overload string) *Checked {
	f := &Facts{
		Code: code, Users: r.Users, Total: r.Total(), OutageSummary: r.OutageSummary(),
		Overlaps: r.Broken(checker.Overlap), Stale: r.Broken(checker.Stale), Lost: r.Broken(checker.Lost),
		Forgotten: r.Broken(checker.Forgotten), Quiet: r.Evictions,
	}
	victims := map[string]bool{}
	for _, a := range actions {
		if slices.Contains(Members, a.Who) {
			victims[a.Who] = true
		}
	}
	homes := map[string]int{}
	for _, c := range r.Cells {
		for _, wave := range c.Begun {
			f.Begun += wave.N
		}
		if len(actions) > 0 && c.At.Add(checker.Tick).Before(actions[0].At) {
			for member, n := range c.Answers {
				homes[member] += n
			}
		}
	}
	f.OnVictim = share(homes, victims, r.Users)
	for _, v := range r.Views {
		for victim := range victims {
			f.Evicted = f.Evicted || !slices.Contains(v.Members, victim)
		}
	}
	if gaps := r.Gaps(); len(actions) > 0 && len(gaps) > 0 && !gaps[len(gaps)-1].Open {
		f.Back = gaps[len(gaps)-1].To.Sub(actions[0].At)
	}
	c := &Checked{Facts: f, Timeline: timeline(r, actions), Credit: creditOf(code)}
	c.Findings = append(safety(f), availability(r, actions, overload))
	if f.Back > 0 {
		text := fmt.Sprintf("all users were available again %s after the first action", seconds(f.Back))
		c.Findings = append(c.Findings, Finding{OK: true, Text: text})
	}
	if r.Evictions.Idle > 0 {
		c.Findings = append(c.Findings, eviction(code, r.Evictions))
	}
	return c
}

// safety returns the findings about requests, activations and writes.
func safety(f *Facts) (findings []Finding) {
	find := func(ok bool, format string, args ...any) {
		findings = append(findings, Finding{OK: ok, Text: fmt.Sprintf(format, args...)})
	}
	total := f.Total
	find(total.Answered > 0, "%s succeeded; %s not executed, %d had an unknown outcome, and %s rejected",
		count(total.Answered, "request", "requests"), count(total.NotExecuted, "was", "were"),
		total.Unknown, count(total.Failed, "was", "were"))
	find(f.Overlaps == 0, "%s active in two places at once (%s started)",
		count(f.Overlaps, "user was", "users were"), count(f.Begun, "activation", "activations"))
	find(f.Stale == 0, "%s", count(f.Stale, "reply came from a stale activation", "replies came from stale activations"))
	find(f.Lost == 0, "%d of %d acknowledged writes %s lost", f.Lost, total.Recorded, were(f.Lost))
	if total.Visited > 0 {
		find(f.Forgotten == 0, "%d of %d acknowledged visits, stored in PostgreSQL, %s lost", f.Forgotten, total.Visited, were(f.Forgotten))
	}
	find(true, "%s rejected by the ledger",
		count(total.Refused, "late write from a stale activation was", "late writes from stale activations were"))
	return findings
}

// share estimates how many of the users were hosted on victims, from the number of
// replies that each member sent.
func share(answers map[string]int, victims map[string]bool, users int) int {
	all, of := 0, 0
	for member, n := range answers {
		all += n
		if victims[member] {
			of += n
		}
	}
	if all == 0 {
		return 0
	}
	return users * of / all
}

// saveCheck writes the full result of a check to a file.
func (st store) saveCheck(c *Checked, r *checker.Report, actions []Action) error {
	c.File = st.path("check.json")
	text, err := json.MarshalIndent(struct {
		Facts    *Facts          `json:"facts"`
		Findings []Finding       `json:"findings"`
		Timeline []string        `json:"timeline"`
		Actions  []Action        `json:"actions"`
		Report   *checker.Report `json:"report"`
	}{c.Facts, c.Findings, strings.Split(c.Timeline, "\n"), actions, r}, "", " ")
	if err != nil {
		return err
	}
	return atomicfile.Write(c.File, text)
}
