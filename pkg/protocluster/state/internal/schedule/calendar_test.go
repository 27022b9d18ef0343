package schedule_test

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schedule"
)

func TestCalendar_Times(t *testing.T) {
	const layout = "2006-01-02 15:04"
	for _, tc := range []struct{ name, cron, zone, from, want string }{ // the times are in UTC
		{"stays at nine", "0 9 * * *", "Europe/Zurich", "2030-03-30 00:00", "2030-03-30 08:00, 2030-03-31 07:00"},
		{"skipped", "30 2 * * *", "Europe/Zurich", "2030-03-30 12:00", "2030-03-31 01:00, 2030-04-01 00:30"},
		{"several skipped", "*/30 * * * *", "Europe/Zurich", "2030-03-31 00:10", "2030-03-31 00:30, 2030-03-31 01:00, 2030-03-31 01:30"},
		{"repeated", "30 2 * * *", "Europe/Zurich", "2030-10-26 12:00", "2030-10-27 00:30, 2030-10-28 01:30"},
		{"set between the repeats", "30 2 * * *", "Europe/Zurich", "2030-10-27 01:10", "2030-10-28 01:30"},
		{"every hour repeated", "*/30 * * * *", "Europe/Zurich", "2030-10-27 00:10",
			"2030-10-27 00:30, 2030-10-27 01:00, 2030-10-27 01:30, 2030-10-27 02:00"},
		{"every hour, set between the repeats", "20 0-23 * * *", "Europe/Zurich", "2030-10-27 01:10", "2030-10-27 01:20, 2030-10-27 02:20"},
		{"every hour of a day whose last is repeated", "0 * * * SAT", "America/Santiago", "2024-04-07 01:30",
			"2024-04-07 02:00, 2024-04-07 03:00, 2024-04-13 04:00"},
		{"hourly", "@hourly", "Europe/Zurich", "2030-10-27 00:30", "2030-10-27 01:00, 2030-10-27 02:00"},
		{"every hour, half of one repeated", "45 * * * *", "Australia/Lord_Howe", "2030-04-06 14:00",
			"2030-04-06 14:45, 2030-04-06 15:15, 2030-04-06 16:15"},
		{"most hours repeated", "0 1-23 * * *", "Europe/Zurich", "2030-10-26 23:30", "2030-10-27 00:00, 2030-10-27 02:00"},
		{"midnight skipped", "@daily", "America/Santiago", "2024-09-07 12:00", "2024-09-08 04:00, 2024-09-09 03:00"},
		{"half an hour repeated", "45 1 * * *", "Australia/Lord_Howe", "2030-04-06 00:00", "2030-04-06 14:45, 2030-04-07 15:15"},
		{"a day skipped", "0 9 * * *", "Pacific/Apia", "2011-12-29 20:00", "2011-12-30 10:00, 2011-12-30 19:00"},
		{"the end of a leap year", "0 12 * * *", "America/New_York", "2040-12-30 18:00", "2040-12-31 17:00, 2041-01-01 17:00"},
		{"last day", "0 0 L * *", "UTC", "2032-02-01 00:00", "2032-02-29 00:00, 2032-03-31 00:00"},
		{"leap day", "0 0 29 2 *", "UTC", "2096-03-01 00:00", "2104-02-29 00:00"},
		{"day or weekday", "0 0 1 * FRI", "UTC", "2030-04-27 00:00", "2030-05-01 00:00, 2030-05-03 00:00"},
		{"steps as long as their ranges", "*/60 */24 1 */12 *", "UTC", "2030-04-27 00:00", "2031-01-01 00:00, 2032-01-01 00:00"},
		{"longer steps", "5-10/90 3-3/2 * * 1-5/9223372036854775807", "UTC", "2030-04-27 00:00", "2030-04-29 03:05, 2030-05-06 03:05"},
		{"a step from a value", "50/5 9 * * *", "UTC", "2030-04-27 00:00", "2030-04-27 09:50, 2030-04-27 09:55, 2030-04-28 09:50"},
		{"a step across Sunday", "0 9 * * FRI-tue/2", "UTC", "2030-04-26 00:00",
			"2030-04-26 09:00, 2030-04-28 09:00, 2030-04-30 09:00, 2030-05-03 09:00"},
		{"Sunday is also 7", "0 9 * * 5-7/2", "UTC", "2030-04-26 00:00", "2030-04-26 09:00, 2030-04-28 09:00, 2030-05-03 09:00"},
		{"a step across the new year", "0 0 1 nov-mar/2 *", "UTC", "2030-04-27 00:00", "2030-11-01 00:00, 2031-01-01 00:00, 2031-03-01 00:00"},
		{"a step of one is a star", "0 0 */1 * FRI", "UTC", "2030-04-27 00:00", "2030-05-03 00:00"},
		{"extensions", "0 0 L-1,15W * MON#1", "UTC", "2030-04-27 00:00", "2030-04-29 00:00, 2030-05-06 00:00, 2030-05-15 00:00"},
	} {
		now, _ := time.Parse(layout, tc.from)
		s, _ := schedule.State{}.Set(schedule.Rule{Calendar: schedule.Calendar{Cron: tc.cron, Zone: tc.zone}}, now)
		var got []string
		for range strings.SplitSeq(tc.want, ",") {
			var call time.Time
			s, call = s.Finish(s.Remaining.First)
			got = append(got, call.UTC().Format(layout))
		}
		if got := strings.Join(got, ", "); got != tc.want {
			t.Errorf("%s: calls at %s, want %s", tc.name, got, tc.want)
		}
	}
}

func TestCalendar_Check(t *testing.T) {
	for c, want := range map[schedule.Calendar]string{
		{Cron: "0 9 * * *"}:                         `use "UTC" or a name`,
		{Cron: "0 9 * * *", Zone: "Local"}:          "must agree",
		{Cron: "0 9 * * *", Zone: "Europe/Zürich"}:  "unknown time zone",
		{Cron: "", Zone: "UTC"}:                     "invalid cron expression",
		{Cron: "0 0 9 * * *", Zone: "UTC"}:          "minute, hour, day, month and weekday",
		{Cron: "0 25 * * *", Zone: "UTC"}:           "invalid cron expression",
		{Cron: "0 9 35-5 * *", Zone: "UTC"}:         "day 35 is not between 1 and 31",
		{Cron: "0 9 1,5-0 * *", Zone: "UTC"}:        "day 0 is not between 1 and 31",
		{Cron: "0 9 1 14-2 *", Zone: "UTC"}:         "month 14 is not between 1 and 12",
		{Cron: "60/5 9 * * *", Zone: "UTC"}:         "minute 60 is not between 0 and 59",
		{Cron: "0 9 * * 8-1/2", Zone: "UTC"}:        "weekday 8 is not between 0 and 7",
		{Cron: "*/0 9 * * *", Zone: "UTC"}:          "invalid cron expression",
		{Cron: "0 9 30 2 *", Zone: "UTC"}:           "matches no date",
		{Cron: "@every 1h", Zone: "UTC"}:            "with an interval",
		{Cron: "CRON_TZ=UTC @daily", Zone: "UTC"}:   "Calendar.Zone",
		{Cron: "@triggered", Zone: "Europe/Zurich"}: "cron expression",
	} {
		if err := c.Check(minute(0)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Check(%+v) = %v, want an error with %q", c, err, want)
		}
	}
}

// An earlier release has accepted and stored such an expression.
func TestCalendar_StoredRangeOutOfBounds(t *testing.T) {
	c, first := schedule.Calendar{Cron: "0 0 5-0 * *", Zone: "UTC"}, minute(0).AddDate(0, 0, 4)
	s, call := schedule.State{Remaining: schedule.Rule{First: first, Calendar: c}}.Tick(first)
	if err := c.CheckStored(); err != nil || !call.Equal(first) || !s.Remaining.First.Equal(first.AddDate(0, 0, 1)) {
		t.Errorf("error %v, call for %v, next time %v; want calls on the 5th and the 6th", err, call, s.Remaining.First)
	}
}

func TestCalendar_StoredRangesKeepTheirMeaning(t *testing.T) {
	for stored, same := range map[string]string{
		"0 24-2 * * *": "0 0-2 * * *", "0 25-6/2 * * *": "0 1,3,5 * * *", "0 9 * * 8-1": "0 9 * * 0,1", "0 9 32-0 * mon": "0 9 * * mon",
	} {
		got, want := schedule.Calendar{Cron: stored, Zone: "UTC"}, schedule.Calendar{Cron: same, Zone: "UTC"}
		for at, i := minute(0), 0; i < 10; at, i = want.After(at), i+1 {
			if !got.After(at).Equal(want.After(at)) {
				t.Fatalf("%q: After(%v) = %v, want %v", stored, at, got.After(at), want.After(at))
			}
		}
	}
}

// The next time was stored when the rules of the zone put it at another instant.
func TestCalendar_ZoneRulesChange(t *testing.T) {
	monthly := schedule.Rule{Calendar: schedule.Calendar{Cron: "0 9 1 * *", Zone: "Asia/Almaty"}}
	nine := time.Date(2024, 1, 1, 3, 0, 0, 0, time.UTC)
	for _, shift := range []time.Duration{-3 * time.Hour, -time.Hour, -30 * time.Minute, time.Hour, 3 * time.Hour} {
		for _, renewed := range []bool{false, true} {
			s := schedule.State{Remaining: schedule.Rule{First: nine.Add(shift), Calendar: monthly.Calendar}, HasRepeated: true}
			var calls []time.Time
			for now := nine.Add(-4 * time.Hour); now.Before(nine.Add(4 * time.Hour)); now = now.Add(10 * time.Minute) {
				var call time.Time
				if renewed {
					s, call = s.Set(monthly, now)
				} else if s.Due(now) {
					s, call = s.Tick(now)
				}
				if !call.IsZero() {
					calls = append(calls, call)
					s, _ = s.Finish(now)
				}
			}
			if len(calls) != 1 || !calls[0].Equal(nine) {
				t.Errorf("stored %v off, renewed %t: calls for %v, want one for %v", shift, renewed, calls, nine)
			}
		}
	}
}

// The call was made before the rules of the zone were updated, and they put its local time an hour later.
func TestCalendar_ZoneRulesChangeAfterTheCall(t *testing.T) {
	daily, nine := schedule.Rule{Calendar: schedule.Calendar{Cron: "0 9 * * *", Zone: "UTC"}}, minute(9*60)
	called := nine.Add(-time.Hour)
	s := schedule.State{Remaining: schedule.Rule{First: called.AddDate(0, 0, 1), Calendar: daily.Calendar},
		HasRepeated: true, LastCallAt: called}
	if s, _ = s.Set(daily, called.Add(time.Minute)); !s.Remaining.First.Equal(nine.AddDate(0, 0, 1)) {
		t.Errorf("the next time is %v, want 09:00 on the next day", s.Remaining.First)
	}
}
