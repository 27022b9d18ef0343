package activation

import "github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"

// A lapse of the lease that interrupts a start is no failure of that start, unless it keeps happening: a start can cause the lapse
// itself, by keeping every processor busy, and then stalls the member each time. On a slow network, each join and leave also causes
// lapses, so a change of the members renews the excuses. A new epoch doesn't, because a long lapse produces one by itself.
const (
	maxExcusedAmongSameMembers = 5
	maxExcused                 = maxHops // a start can also get members removed; the message that caused it has no hops left by then
)

// interruptions records, for each identity, the starts that a lapse has interrupted since its last successful one on this member.
type interruptions map[Identity]interrupted

type interrupted struct {
	excused   int          // at most maxExcused
	amongSame int          // how many of the last of those had the members of view; at most maxExcusedAmongSameMembers
	view      *roster.View // at the last of them
}

// excuse records that a start of id has been interrupted in view, and reports whether it should be retried with its messages.
func (i interruptions) excuse(id Identity, view *roster.View) bool {
	row, known := i[id]
	if !known && len(i) >= maxStartFailures { // an identity that has moved leaves its record behind
		clear(i)
	}
	if known && !view.HasMembersOf(row.view) {
		row.amongSame = 0
	}

	if row.excused == maxExcused || row.amongSame == maxExcusedAmongSameMembers {
		return false
	}
	i[id] = interrupted{excused: row.excused + 1, amongSame: row.amongSame + 1, view: view}
	return true
}

// forget drops the record of id, which has started.
func (i interruptions) forget(id Identity) { delete(i, id) }
