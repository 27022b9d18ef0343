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
		{"midnight skipped", "@daily", "America/Santiago", "2024-09-07 12:00", "2024-09-08 04:00, 2024-09-09 03:00"},
		{"half an hour repeated", "45 1 * * *", "Australia/Lord_Howe", "2030-04-06 00:00", "2030-04-06 14:45, 2030-04-07 15:15"},
		{"a day skipped", "0 9 * * *", "Pacific/Apia", "2011-12-29 20:00", "2011-12-30 10:00, 2011-12-30 19:00"},
		{"the end of a leap year", "0 12 * * *", "America/New_York", "2040-12-30 18:00", "2040-12-31 17:00, 2041-01-01 17:00"},
		{"last day", "0 0 L * *", "UTC", "2032-02-01 00:00", "2032-02-29 00:00, 2032-03-31 00:00"},
		{"leap day", "0 0 29 2 *", "UTC", "2096-03-01 00:00", "2104-02-29 00:00"},
		{"day or weekday", "0 0 1 * FRI", "UTC", "2030-04-27 00:00", "2030-05-01 00:00, 2030-05-03 00:00"},
	} {
		now, _ := time.Parse(layout, tc.from)
		s, _ := schedule.State{}.Set(schedule.Rule{Calendar: schedule.Calendar{Cron: tc.cron, Zone: tc.zone}}, now)
		var got []string
		for range strings.SplitSeq(tc.want, ",") {
			var call time.Time
			s, call = s.Finish(s.Rest.First)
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
