package dispatch

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestManner_FollowsWhatHappens(t *testing.T) {
	asked := func(m *manner) { m.ask(func() bool { return m.now.Load() != apart }) }
	rows := []struct {
		name   string
		before int32
		event  func(m *manner)
		after  int32
	}{
		{"caller on this processor", apart, asked, together},
		{"no job arrived", together, (*manner).inVain, apart},
		{"no job arrived under contention", crowded, (*manner).inVain, crowded},
		{"request under contention", crowded, func(m *manner) { m.ask(func() bool { return false }) }, crowded},
	}
	for _, row := range rows {
		var m manner
		m.now.Store(row.before)
		row.event(&m)
		if got := m.now.Load(); got != row.after {
			t.Errorf("%s: mode changed from %d to %d, want %d", row.name, row.before, got, row.after)
		}
	}
}

// lingers describes a period of repeated yields and the duration of each.
type lingers struct{ total, each time.Duration }

// The contended mode lasts while more than half of the time is lost to CPU-bound
// goroutines. Occasional slow yields do not trigger it.
func TestManner_IsCrowdedWhileMostOfTheTimeIsLost(t *testing.T) {
	const quick, busy = long / 10, 10 * long
	once := lingers{busy, busy} // starts a measurement window
	rows := []struct {
		name   string
		before int32
		spent  []lingers
		after  int32
	}{
		{"never slow", together, []lingers{{time.Minute, long}}, together},
		{"slow once", together, []lingers{once, {watched, quick}}, together},
		{"briefly slow", together, []lingers{once, {2 * busy, busy}, {watched, quick}}, together},
		{"briefly slow twice", together, slices.Repeat([]lingers{once, {2 * busy, busy}, {watched, quick}}, 2), together},
		{"slow half of the time", together, []lingers{once, {watched / 2, watched / 2}, {watched / 2, quick}}, together},
		{"slow most of the time", together, []lingers{once, {watched/2 + busy, busy}, {watched, quick}}, crowded},
		{"slow with jobs from other processors", apart, []lingers{once, {watched, busy}}, crowded},
		{"window not yet complete", together, []lingers{once, {watched - busy, busy}}, together},
		{"no yields during the window", together, []lingers{once, {3 * watched, 3 * watched / 2}, {watched, quick}}, crowded},
		{"contention lasts its minimum", crowded, []lingers{{crowdedFor, quick}}, crowded},
		{"contention continues", crowded, []lingers{{crowdedFor, busy}, {crowdedFor, busy}, {2 * watched, quick}}, crowded},
		{"contention ends", crowded, []lingers{{crowdedFor, busy}, {2 * watched, quick}}, apart},
		{"contention ends despite a GC pause", crowded, []lingers{{crowdedFor, busy}, {2 * busy, busy}, {watched, quick}}, apart},
	}
	for _, row := range rows {
		now := time.Now()
		m := manner{until: now.Add(crowdedFor - 1)}
		m.now.Store(row.before)
		for _, s := range row.spent {
			for end := now.Add(s.total); now.Before(end); {
				now = now.Add(s.each)
				m.judge(now, s.each)
			}
		}
		if got := m.now.Load(); got != row.after {
			t.Errorf("%s: mode changed from %d to %d, want %d", row.name, row.before, got, row.after)
		}
	}
}

// A caller checks before each yield, and gives up after a few yields or, under
// contention, after one.
func TestManner_AskHasPatience(t *testing.T) {
	for _, row := range []struct {
		manner      int32
		done, looks int
	}{{together, 0, 1}, {together, 2, 3}, {together, 100, patience}, {apart, 100, patience}, {crowded, 100, 1}, {crowded, 0, 1}} {
		var m manner
		m.now.Store(row.manner)
		looks := 0
		m.ask(func() bool {
			looks++
			return looks > row.done
		})
		if looks != row.looks {
			t.Errorf("mode %d, done after %d: checked %d times, want %d", row.manner, row.done, looks, row.looks)
		}
	}
}

func TestManner_WatchesOnlyWhatTookLong(t *testing.T) {
	for took, want := range map[time.Duration]bool{long: false, long + 1: true} {
		var m manner
		if m.judge(time.Now(), took); m.watching.Load() != want {
			t.Errorf("measuring after a yield of %v = %v, want %v", took, !want, want)
		}
	}
}

// Yields are sampled, except that all of them are timed during a measurement window.
func TestManner_LingerIsMeasuredNowAndThen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // yields take no time in a bubble
		for n := range uint64(3 * sampled) {
			for _, watching := range []bool{false, true} {
				m := manner{since: time.Now().Add(-watched), until: time.Now().Add(-1)}
				m.now.Store(crowded)
				m.watching.Store(watching)
				m.linger(n)
				if got, want := m.watching.Load() != watching, watching || n%sampled == 0; got != want {
					t.Errorf("yield %d, in window %v: timed = %v, want %v", n, watching, got, want)
				}
			}
		}
	})
}
