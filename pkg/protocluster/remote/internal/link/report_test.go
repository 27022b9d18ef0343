package link

import (
	"errors"
	"testing"
	"time"
)

func TestReport_Confirmed(t *testing.T) {
	one, other := new(session), new(session)
	reports := func(dialError string) func(int, *session) report {
		return func(ms int, via *session) report {
			return report{at: time.Duration(ms) * time.Millisecond, dialError: dialError, via: via}
		}
	}
	timeout, refusal, success := reports("deadline exceeded"), reports("connect: connection refused"), reports("")
	for _, row := range []struct {
		name    string
		reports []report
		want    bool
	}{
		{"one failure", []report{timeout(5000, one)}, false},
		{"held up together", []report{refusal(5000, one), refusal(5001, one)}, false},
		{"held up, then a dial that was in progress", []report{timeout(5000, one), timeout(5900, one)}, false},
		{"held up on two sessions", []report{timeout(5000, one), timeout(7000, other)}, false},
		{"success in between", []report{timeout(5000, one), success(6000, one), timeout(7000, one)}, false},
		{"a later dial times out", []report{timeout(5000, one), timeout(5900, one), timeout(6250, one)}, true},
		{"a later dial is refused", []report{refusal(5000, one), refusal(5500, one)}, true},
		{"confirmed, then reconnected", []report{timeout(5000, one), timeout(7000, one), timeout(9000, other)}, true},
		{"confirmed, then a success", []report{timeout(5000, one), timeout(7000, one), success(9000, one)}, false},
	} {
		var last report
		for _, r := range row.reports {
			last = r.following(last)
		}
		if last.confirmed != row.want {
			t.Errorf("%s: confirmed = %v, want %v", row.name, last.confirmed, row.want)
		}
	}
}

func TestWindowsRefusal(t *testing.T) {
	const text = "connectex: No connection could be made because the target machine actively refused it."
	if got := (report{dialError: text}).maxLag(); got != minProbeBackoff {
		t.Errorf("maxLag = %v, want %v", got, minProbeBackoff)
	}
	if got, want := diagnose(errors.New(text)).hint, diagnose(errors.New(connectionRefused)).hint; got != want {
		t.Errorf("hint = %q, want %q", got, want)
	}
}
