package main

import (
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// pauseDuration is how long the member is paused. It spans several leases.
const pauseDuration = 3 * time.Second

// pauseMember pauses the member that hosts user/123 and resumes it after its users have
// moved. The member still has its old view, but must not serve those users.
func (d *demo) pauseMember(ctx context.Context) (string, error) {
	before, _ := d.load.state()
	m := d.host(before)
	lost := usersOn(m, before)
	d.board.logf("kill -STOP %s, which hosts user/123 and %d other users, for %v", m.name, len(lost)-1, pauseDuration)
	d.board.mark(m.name, "paused")
	if err := m.Pause(); err != nil {
		return "", fmt.Errorf("demo: %w", err)
	}
	pausedAt := time.Now()
	back, err := d.replaced(ctx, m, before, lost)
	if err != nil {
		return "", err
	}
	select {
	case <-time.After(pauseDuration - time.Since(pausedAt)):
	case <-ctx.Done():
		return "", context.Cause(ctx)
	}
	d.board.logf("kill -CONT %s: it resumes with an outdated view and an expired lease", m.name)
	d.board.mark(m.name, "")
	if err := m.Resume(); err != nil {
		return "", fmt.Errorf("demo: %w", err)
	}
	if err := d.returned(ctx, m); err != nil {
		return "", err
	}
	return fmt.Sprintf("kill -STOP %s: user/123 recovered in %.2f s; kill -CONT: it rejoined as a new member",
		m.name, back.Seconds()), nil
}

// replaced waits until other members serve all of m's users, and returns how long
// user/123 took to recover.
func (d *demo) replaced(ctx context.Context, m *member, before state, lost []cluster.Identity) (time.Duration, error) {
	from := time.Now()
	again, err := d.await(ctx, "user/123 did not recover", func(s state) bool { return s.answers[user123].Member != m.name })
	if err != nil {
		return 0, err
	}
	back := time.Since(from)
	d.board.logf("user/123 recovered on %s after %.2f s", again.answers[user123].Member, back.Seconds())
	d.board.logf("its fencing token is now %s (previously %s)", text(again.answers[user123].Token), text(before.answers[user123].Token))
	after, err := d.await(ctx, "some users of "+m.name+" did not recover", func(s state) bool { return s.hosts[m.name] == 0 })
	if err != nil {
		return 0, err
	}
	for _, id := range lost {
		if now, was := after.answers[id].Token, before.answers[id].Token; compare(now, was) <= 0 {
			return 0, fmt.Errorf("demo: %v replied with token %s, which "+
				"is not newer than token %s on %s", id, text(now), text(was), m.name)
		}
	}
	d.board.logf("all %d users recovered with newer tokens; %d visits failed in the meantime",
		len(lost), after.failures-before.failures)
	d.board.snapshot()
	return back, nil
}

// returned waits until m has rejoined as a new member and hosts its share of the users.
func (d *demo) returned(ctx context.Context, m *member) error {
	from := time.Now()
	before, _ := d.load.state()
	if _, err := d.await(ctx, m.name+" did not rejoin", func(s state) bool { return s.hosts[m.name] > 0 }); err != nil {
		return err
	}
	back := time.Since(from)
	after, err := d.settle(ctx)
	if err != nil {
		return err
	}
	d.board.logf("%s rejoined as a new member after %.2f s and hosts %d users, all newly activated",
		m.name, back.Seconds(), after.hosts[m.name])
	d.board.logf("stale fencing tokens: %d in %d replies", after.audit.backwards, after.audit.checked)
	d.board.snapshot()
	for id, move := range moved(before, after) {
		if move[1] != m.name {
			return fmt.Errorf("demo: %v moved from %s to %s, but users should move only to %s", id, move[0], move[1], m.name)
		}
	}
	return nil
}

// usersOn returns the users whose latest reply came from m.
func usersOn(m *member, s state) []cluster.Identity {
	var users []cluster.Identity
	for id, a := range s.answers {
		if a.Member == m.name {
			users = append(users, id)
		}
	}
	return users
}
