package main

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/labconsul"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/internal/wholewire"
)

// exitTimeout is how long Consul may take to exit after its requests have begun to fail.
const exitTimeout = 2 * time.Second

// playWallet plays all scenarios of the wallet lab at once, and reports their results together.
func playWallet(ctx context.Context, consul *labconsul.Consul, programs wholelab.Programs, o wallet.Options, output *json.Encoder) error {
	var playing sync.WaitGroup
	var sites []sessionSite
	for _, scenario := range o.Scenarios { // a member of Balance can't rejoin safely, so each has a cluster of its own
		s, err := newSessionSite(ctx, consul, programs, scenario, o)
		if err != nil {
			return err
		}
		defer s.close()
		sites = append(sites, s)
	}

	results := make([]wallet.Result, len(sites))
	errs := make([]error, len(sites))
	for i, s := range sites {
		playing.Go(func() { results[i], errs[i] = s.play() })
	}
	playing.Wait()

	if slices.ContainsFunc(results, func(r wallet.Result) bool { return r.Unjudged != "" }) {
		select { // if Consul is exiting, its requests fail before Watch can report that
		case <-ctx.Done():
		case <-time.After(exitTimeout):
		}
	}
	if err := errors.Join(append(errs, context.Cause(ctx))...); err != nil {
		return err
	}
	if err := output.Encode(results); err != nil {
		return err
	}
	<-ctx.Done() // the learner may want to look at the sessions and keys
	return nil
}

// A sessionSite is a cluster of the wallet lab. Its members are those of Balance, and their registry is Consul's sessions.
type sessionSite struct {
	*client

	server   *labconsul.Consul
	scenario wallet.Scenario
	options  wallet.Options
}

func newSessionSite(ctx context.Context, consul *labconsul.Consul, programs wholelab.Programs, scenario wallet.Scenario, o wallet.Options,
) (sessionSite, error) {
	s := sessionSite{server: consul, scenario: scenario, options: o}
	setup := wholewire.Setup{Cluster: s.prefix(), Size: len(wholelab.Members), Without: string(o.Without)}
	command := func(string, string) []string { return []string{programs.Path("member"), "-scene", encode(setup)} }
	c, err := newCluster(ctx, consul.Address, command, exercisePlace)
	if err != nil {
		return s, err
	}

	c.keptPrints = maxPrints
	s.client = newClient(&driver{cluster: c, ctx: ctx}, wholelab.Members...)
	s.site = s
	return s, nil
}

// prefix returns the directory of the cluster's keys.
func (s sessionSite) prefix() string { return "wallet-lab/" + string(s.scenario) }

// play plays and judges the scenario, and leaves the members running. The error is from saving the trace.
func (s sessionSite) play() (result wallet.Result, err error) {
	script := moneyScenarios[s.scenario]
	if script == nil {
		script = func(*client) string { return readScenarios[s.scenario](s) }
	}
	result = s.judge(s.scenario, script)

	s.replayLeases()
	for i := range result.Findings {
		s.attribute(&result.Findings[i])
	}
	result.Trace, err = s.trace.finish(result, s.options).Save(s.options.TraceDir, "wallet-"+string(s.scenario))
	return result, err
}

func (s sessionSite) open() {
	for _, name := range s.members {
		if s.err == nil {
			s.err = s.start(s.ctx, name)
		}
	}
	s.await(s.agrees)
}

// agrees reports whether the removals so far have reached the view of every member.
func (s sessionSite) agrees() bool {
	s.checkViews()
	views := s.record.Events.Of(wholewire.Viewed)
	return !slices.ContainsFunc(s.members, func(name string) bool { return views.On(name).Last().Count != len(s.members) })
}

// checkViews ends the scenario if a view lacks a member that the scenario hasn't removed.
func (s sessionSite) checkViews() {
	if slices.ContainsFunc(s.record.Events.Of(wholewire.Viewed), func(e wholewire.Event) bool { return e.Count < len(s.members) }) {
		s.fail(errors.New("a healthy member lost its session, so the machine may be overloaded"))
	}
}

func (s sessionSite) remove(old string) {
	how := "the session of " + old + " expires"
	if !s.options.Expire { // this is safe at any time, because the survivors wait out the lease
		how = "the lab ends the session of " + old
		s.fail(s.server.EndSession(s.ctx, s.record.Events.On(old).Of(wholewire.Joined).Last().Text))
	}

	s.await(func() bool {
		isListed, err := s.server.Has(s.ctx, s.prefix()+"/members/"+old)
		s.fail(err)
		return !isListed
	})
	s.note(trace.Event{Lane: consulLane, Text: how})
	s.await(s.agrees)
}

// readBack reads the balance from every member.
func (s sessionSite) readBack() {
	reads := []*request{s.insist(wholewire.Command{Verb: wholewire.Balance}, s.owner)}
	s.checkViews()
	s.audit(reads[0])
	for _, name := range s.members {
		if name != s.owner {
			reads = append(reads, s.read(name))
		}
	}

	for _, r := range reads {
		r.hide()
	}
}

// read asks a member other than the owner for the balance. It may refuse, but an answer must be right.
func (s sessionSite) read(member string) *request {
	r := s.send(member, wholewire.Command{Verb: wholewire.Balance})
	s.receive(r)
	s.checkViews()

	switch {
	case s.err != nil, r.reply.Error != "":
	case s.ledger.auditFreshness(member, r.reply.Balance):
		r.received.Key = "Stale balance"
		s.staleRead = r
	default:
		s.audit(r)
	}
	return r
}
