package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/internal/console"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// settleTime is how long no user may move before the cluster counts as stable.
const settleTime = time.Second

// play runs the steps of the demo and returns a summary. Each step verifies what it
// reports.
func (d *demo) play(ctx context.Context) (string, error) {
	if err := d.first(ctx); err != nil {
		return "", err
	}
	acts := []func(context.Context) (string, error){d.crash, d.grow}
	if d.discovery.fenced() {
		acts = append(acts, d.pauseMember)
	}
	var sums []string
	for _, act := range acts {
		what, err := act(ctx)
		if err == nil {
			s, _ := d.load.state()
			err = s.violation()
		}
		if err != nil {
			return "", err
		}
		sums = append(sums, what)
	}
	d.load.stop()
	end, _ := d.load.state()
	if d.discovery.fenced() {
		sums = append(sums, fmt.Sprintf("stale fencing tokens: %d in %d replies", end.audit.backwards, end.audit.checked))
	}
	if err := end.violation(); err != nil {
		return "", err
	}
	if err := d.leave(ctx); err != nil {
		return "", err
	}
	sums = append(sums, fmt.Sprintf("%d visits%s", end.answered+end.failures, failures(end)),
		fmt.Sprintf("finished in %.1f s", time.Since(d.board.start).Seconds()))
	return "All checks passed:\n  " + strings.Join(sums, "\n  "), nil
}

// await waits until ok returns true for the load's state. On timeout, the error includes
// what.
func (d *demo) await(ctx context.Context, what string, ok func(state) bool) (state, error) {
	s, err := d.load.await(ctx, ok)
	switch {
	case err == nil:
		return s, nil
	case s.example == nil:
		return s, fmt.Errorf("%w: %s", err, what)
	}
	return s, fmt.Errorf("%w: %s; last failure: %w", err, what, s.example)
}

// first waits until every user has replied.
func (d *demo) first(ctx context.Context) error {
	s, err := d.await(ctx, "some users never replied", func(s state) bool { return s.since(d.users, time.Time{}) })
	if err != nil {
		return err
	}
	d.board.logf("%d users (virtual actors) were activated "+
		"by their first visit; user/123 is on %s", len(s.answers), s.answers[user123].Member)
	d.board.snapshot()
	for _, m := range d.members {
		if s.hosts[m.name] == 0 {
			return fmt.Errorf("demo: %s hosts none of the %d users", m.name, len(d.users))
		}
	}
	_, err = d.settle(ctx)
	return err
}

// settle waits until all users reply and none has moved for settleTime.
func (d *demo) settle(ctx context.Context) (state, error) {
	for {
		before, _ := d.load.state()
		from := time.Now()
		after, err := d.await(ctx, "users are still moving or failing", func(s state) bool {
			return time.Since(from) > settleTime && s.since(d.users, from)
		})
		if err != nil || len(moved(before, after)) == 0 {
			return after, err
		}
	}
}

// moved returns the users whose activation changed between two states, with their old and
// new members.
func moved(before, after state) map[cluster.Identity][2]string {
	moves := make(map[cluster.Identity][2]string)
	for id, a := range after.answers {
		if b, ok := before.answers[id]; ok && b.Activation != a.Activation {
			moves[id] = [2]string{b.Member, a.Member}
		}
	}
	return moves
}

// host returns the member that sent user/123's latest reply.
func (d *demo) host(s state) *member {
	i := slices.IndexFunc(d.members, func(m *member) bool { return m.name == s.answers[user123].Member })
	return d.members[max(0, i)] // fall back to the first member
}

// crash kills the member that hosts user/123 and waits until all users recover.
func (d *demo) crash(ctx context.Context) (string, error) {
	before, _ := d.load.state()
	m := d.host(before)
	victim := m.name
	d.board.logf("kill -9 %s, which hosts user/123 and %d other users", victim, before.hosts[victim]-1)
	d.board.mark(victim, "killed")
	m.Kill()
	killed := time.Now()
	again, err := d.await(ctx, "user/123 did not recover", func(s state) bool { return s.answers[user123].Member != victim })
	if err != nil {
		return "", err
	}
	back := time.Since(killed)
	d.board.logf("user/123 recovered on %s after %.2f s; %d visits failed in the meantime",
		again.answers[user123].Member, back.Seconds(), again.failures-before.failures)
	if again.example != nil {
		d.board.logf("example error: %s", strings.ReplaceAll(again.example.Error(), "\n", "; "))
	}
	if d.persistent() {
		d.board.logf("user/123 kept its state: it counted visit %d on %s, then visit %d on %s",
			before.answers[user123].GetVisits(), victim, again.answers[user123].GetVisits(), again.answers[user123].Member)
	}
	after, err := d.settle(ctx)
	if err != nil {
		return "", err
	}
	moves := moved(before, after)
	d.board.logf("all users recovered: %d were reactivated on other members, %d did not move", len(moves), len(d.users)-len(moves))
	d.board.snapshot()
	for id, move := range moves {
		if move[0] != victim || move[1] == victim {
			return "", fmt.Errorf("demo: %v moved from %s to %s, but only "+
				"the users on %s should have moved", id, move[0], move[1], victim)
		}
	}
	if len(moves) != before.hosts[victim] {
		return "", fmt.Errorf("demo: %d users moved, want the %d that were on %s", len(moves), before.hosts[victim], victim)
	}
	return fmt.Sprintf("kill -9 %s: user/123 recovered in %.2f s on %s",
		victim, back.Seconds(), again.answers[user123].Member), nil
}

// grow adds a member and waits until it hosts its share of the users.
func (d *demo) grow(ctx context.Context) (string, error) {
	before, _ := d.load.state()
	if err := d.startMembers(ctx, "m4"); err != nil {
		return "", err
	}
	if _, err := d.await(ctx, "no user moved to m4", func(s state) bool { return s.hosts["m4"] > 0 }); err != nil {
		return "", err
	}
	after, err := d.settle(ctx)
	if err != nil {
		return "", err
	}
	moves := moved(before, after)
	d.board.logf("rebalanced: %d users moved to m4, %d did not move, %d visits failed",
		len(moves), len(d.users)-len(moves), after.failures-before.failures)
	d.board.snapshot()
	for id, move := range moves {
		if move[1] != "m4" {
			return "", fmt.Errorf("demo: %v moved from %s to %s, but users should move only to m4", id, move[0], move[1])
		}
	}
	return fmt.Sprintf("m4 joined and took over %d of %d users", len(moves), len(d.users)), nil
}

// leave drains the members one at a time.
func (d *demo) leave(ctx context.Context) error {
	for _, m := range d.members {
		if m.Exited() {
			continue // it was killed
		}
		err := m.drain(ctx)
		if errors.Is(err, console.ErrNone) {
			d.board.logf("killing the members, because a graceful shutdown requires a console")
			return nil
		}
		if err != nil {
			return err
		}
		d.board.mark(m.name, "left")
	}
	d.board.logf("all members left the cluster gracefully")
	return nil
}
