package survey

import (
	"testing"
	"time"
)

func TestJudge(t *testing.T) {
	member := func(name string, change func(m *Member)) Member {
		m := Member{Name: name, Status: "up", Heard: true, Answers: true, Identities: 700}
		if change != nil {
			change(&m)
		}
		return m
	}
	silent := func(m *Member) { m.Answers, m.Idle, m.Identities = false, 22*time.Second, 22 }
	lapsed := func(m *Member) { m.Idle = 3200 * time.Millisecond }
	out := func(m *Member) { m.Status = "out" }
	away := func(m *Member) { m.StoreOut = 35_000 }
	stuck := func(b backlog) []Member {
		return []Member{member("m1", func(m *Member) { m.backlog = b }), member("m2", nil)}
	}
	rows := []struct {
		name    string
		members []Member
		twice   int
		last    Point
		want    Health
	}{
		{"healthy", []Member{member("m1", nil), member("m2", nil)}, 0, Point{Requests: 300}, Health{Good, "Healthy: 1,400 identities on 2 members"}},
		{"member not responding", []Member{member("m1", nil), member("m2", silent)}, 0, Point{Requests: 300, Failures: 22},
			Health{Bad, "22 identities unavailable for 22 s: m2 is not responding"}},
		{"no leases", []Member{member("m1", lapsed), member("m2", lapsed)}, 0, Point{},
			Health{Bad, "1,400 identities unavailable for 3.2 s: m1 has no lease, m2 has no lease"}},
		{"member removed", []Member{member("m1", nil), member("m2", out)}, 0, Point{}, Health{Plain, "700 identities on 1 member; m2 was removed"}},
		{"view store outage", []Member{member("m1", away)}, 0, Point{},
			Health{Bad, "View store unreachable for 35 s: members cannot join or be replaced, and strict kinds pause after 68 s"}},
		{"requests fail", []Member{member("m1", nil)}, 0, Point{Ended: 200, Failures: 20}, Health{Bad, "10% of requests are failing"}},
		{"state store outage", stuck(backlog{stateOut: 12 * time.Second}), 0, Point{Ended: 200, Failures: 200},
			Health{Bad, "State store failing for 12 s: actors cannot load or save their state"}},
		{"shedding", stuck(backlog{}), 0, Point{Ended: 200, Failures: 90, Shed: 90}, Health{Bad, "Overloaded: 90 messages rejected in the last second"}},
		{"slow saves", stuck(backlog{}), 0, Point{SaveLatency: 2 * time.Second}, Health{Bad, "Saving state is slow: the 99th percentile is 2.0 s"}},
		{"parked", stuck(backlog{parked: 1}), 0, Point{}, Health{Bad, "Posted calls are parked; list them with the admin command parked"}},
		{"late outbox", stuck(backlog{outboxAge: 40 * time.Second}), 0, Point{}, Health{Bad, "Posted calls were up to 40 s late in the last minute"}},
		{"late reminders", stuck(backlog{reminderLag: 40 * time.Second}), 0, Point{}, Health{Bad, "Reminders were up to 40 s late in the last minute"}},
		{"queue wait", stuck(backlog{queueWait: 2 * time.Second}), 0, Point{}, Health{Bad, "Messages were queued for up to 2.0 s in the last minute"}},
		{"brief delays", stuck(backlog{stateOut: time.Second, queueWait: time.Millisecond, reminderLag: time.Second, outboxAge: time.Second}), 0, Point{},
			Health{Good, "Healthy: 1,400 identities on 2 members"}},
		{"duplicate", []Member{member("m1", silent)}, 1, Point{}, Health{Worst, "1 identity is active on two members at once"}},
		{"no members", nil, 0, Point{}, Health{Bad, "No member is up"}},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			if got := Judge(row.members, row.twice, row.last); got != row.want {
				t.Errorf("judge = %q, want %q", got, row.want)
			}
		})
	}
}
