package dashboard

import (
	"testing"
	"time"
)

func TestJudge(t *testing.T) {
	member := func(name string, change func(m *memberInfo)) memberInfo {
		m := memberInfo{Name: name, Status: "up", Heard: true, Answers: true, Identities: 700}
		if change != nil {
			change(&m)
		}
		return m
	}
	silent := func(m *memberInfo) { m.Answers, m.Idle, m.Identities = false, 22*time.Second, 22 }
	lapsed := func(m *memberInfo) { m.Idle = 3200 * time.Millisecond }
	out := func(m *memberInfo) { m.Status = "out" }
	away := func(m *memberInfo) { m.StoreOut = 35_000 }
	stuck := func(b backlog) []memberInfo {
		return []memberInfo{member("m1", func(m *memberInfo) { m.backlog = b }), member("m2", nil)}
	}
	rows := []struct {
		name    string
		members []memberInfo
		twice   int
		last    point
		want    verdict
	}{
		{"healthy", []memberInfo{member("m1", nil), member("m2", nil)}, 0, point{Requests: 300}, verdict{good, "Healthy: 1,400 identities on 2 members"}},
		{"member not responding", []memberInfo{member("m1", nil), member("m2", silent)}, 0, point{Requests: 300, Failures: 22},
			verdict{bad, "22 identities unavailable for 22 s: m2 is not responding"}},
		{"no leases", []memberInfo{member("m1", lapsed), member("m2", lapsed)}, 0, point{},
			verdict{bad, "1,400 identities unavailable for 3.2 s: m1 has no lease, m2 has no lease"}},
		{"member removed", []memberInfo{member("m1", nil), member("m2", out)}, 0, point{}, verdict{plain, "700 identities on 1 member; m2 was removed"}},
		{"view store outage", []memberInfo{member("m1", away)}, 0, point{},
			verdict{bad, "View store unreachable for 35 s: members cannot join or be replaced, and strict kinds pause after 68 s"}},
		{"requests fail", []memberInfo{member("m1", nil)}, 0, point{ended: 200, Failures: 20}, verdict{bad, "10% of requests are failing"}},
		{"state store outage", stuck(backlog{stateOut: 12 * time.Second}), 0, point{ended: 200, Failures: 200},
			verdict{bad, "State store failing for 12 s: actors cannot load or save their state"}},
		{"shedding", stuck(backlog{}), 0, point{ended: 200, Failures: 90, shed: 90}, verdict{bad, "Overloaded: 90 messages rejected in the last second"}},
		{"slow saves", stuck(backlog{}), 0, point{saveLatency: 2 * time.Second}, verdict{bad, "Saving state is slow: the 99th percentile is 2.0 s"}},
		{"parked", stuck(backlog{parked: 1}), 0, point{}, verdict{bad, "Posted calls are parked; list them with the admin command parked"}},
		{"late outbox", stuck(backlog{outboxAge: 40 * time.Second}), 0, point{}, verdict{bad, "Posted calls were up to 40 s late in the last minute"}},
		{"late reminders", stuck(backlog{reminderLag: 40 * time.Second}), 0, point{}, verdict{bad, "Reminders were up to 40 s late in the last minute"}},
		{"queue wait", stuck(backlog{queueWait: 2 * time.Second}), 0, point{}, verdict{bad, "Messages were queued for up to 2.0 s in the last minute"}},
		{"brief delays", stuck(backlog{stateOut: time.Second, queueWait: time.Millisecond, reminderLag: time.Second, outboxAge: time.Second}), 0, point{},
			verdict{good, "Healthy: 1,400 identities on 2 members"}},
		{"duplicate", []memberInfo{member("m1", silent)}, 1, point{}, verdict{worst, "1 identity is active on two members at once"}},
		{"no members", nil, 0, point{}, verdict{bad, "No member is up"}},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			if got := judge(row.members, row.twice, row.last); got != row.want {
				t.Errorf("judge = %q, want %q", got, row.want)
			}
		})
	}
}
