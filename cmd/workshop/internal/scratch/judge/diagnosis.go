package main

import (
	"cmp"
	"fmt"
	"time"
)

// A diagnosis is what the record shows about a wrong balance. A field is "" if the record doesn't support one.
type diagnosis struct{ facts, question string }

// between returns the time from one entry to another.
func (p past) between(from, to int) time.Duration { return p[to].At - p[from].At }

func (p past) seconds(from, to int) string {
	return fmt.Sprintf("%.1f s", p.between(from, to).Seconds())
}

func (p past) is(i int, effects ...effect) bool { return i >= 0 && did(effects...)(p[i]) }

func (v evidence) whyDoubled() diagnosis {
	if v.overlap < 0 {
		return diagnosis{}
	}
	return diagnosis{facts: fmt.Sprintf("Two attempts of that deposit were in progress on %s at once.", v.acker.name)}
}

func (v evidence) whyLost() diagnosis {
	var d diagnosis
	switch name := v.acker.name; {
	case v.is(v.save, refused):
		d.question = fmt.Sprintf("Consul refused the write, but %s acknowledged the deposit. What if a CAS returns false?", name)
	case v.is(v.save, unknown):
		d.question = fmt.Sprintf("The write had not succeeded when %s acknowledged the deposit. How did it know that it was saved?", name)
	case v.ack >= 0 && v.lastBefore(v.ack, "", did(changed)) < 0:
		d.question = "Is a deposit in Consul before any request can get a 200 for it?"
	}
	return d
}

// whyStale asks aboutLease, unless that is "", if two owners have served at once.
func (v evidence) whyStale(aboutLease string) diagnosis {
	stale, acker := v.failing, v.acker
	for _, t := range []tenure{stale, acker} {
		if t.served >= 0 && v.is(t.attempt, lockRefused, lockUnknown) {
			outcome := map[effect]string{lockRefused: "was refused", lockUnknown: "got no answer"}[v.past[t.attempt].effect]
			return diagnosis{
				fmt.Sprintf("%s began to serve, although its last attempt at the lock %s.", t.name, outcome),
				"Which answer shows that a member's current session has the lock?",
			}
		}
	}
	bothLocked := v.is(stale.attempt, locked) && v.is(acker.attempt, locked)
	switch {
	case stale.name == acker.name:
		return diagnosis{question: "Does every deposit reach memory, even a retry, and can a failed or late load replace it?"}
	case bothLocked && stale.attempt < acker.attempt:
		wait, overlap := v.seconds(acker.attempt, acker.served), v.seconds(acker.served, v.reply)
		return diagnosis{
			fmt.Sprintf("%s served %s after it got the lock, and %s answered %s later.", acker.name, wait, stale.name, overlap),
			cmp.Or(aboutLease, "When does the old owner stop, and does the new one wait that long?"),
		}
	case bothLocked && v.save >= 0 && v.load < stale.attempt: // without a save, the wallet's key is unknown
		return diagnosis{stale.name + " has not loaded the wallet since it got the lock.", "When does a new owner load the wallet?"}
	case v.load < 0 || v.save < v.load:
		return diagnosis{}
	case bothLocked:
		return v.whyMissedAtTakeover()
	}
	return diagnosis{facts: fmt.Sprintf("%s last loaded the wallet %s before that reply. %s acknowledged the deposit %s after its write.",
		stale.name, v.seconds(v.load, v.reply), acker.name, v.seconds(v.save, v.ack))}
}

// whyMissedAtTakeover explains why the old owner could save a deposit after the new one had loaded the wallet.
func (v evidence) whyMissedAtTakeover() diagnosis {
	next, old := v.failing, v.acker.name
	loads := fmt.Sprintf("%s loaded the wallet %s after it got the lock", next.name, v.seconds(next.attempt, v.load))
	waitedAfterLoad := v.save < next.served && v.between(v.load, next.served) > max(v.between(next.attempt, v.load), time.Second)
	switch {
	case v.change > v.load && v.is(v.change, refused, unknown):
		return diagnosis{loads + ", and served although its write had not succeeded.", "What does a member know after a write has failed?"}
	case waitedAfterLoad:
		return diagnosis{
			fmt.Sprintf("%s, and served that copy %s later. %s wrote in between.", loads, v.seconds(v.load, next.served), old),
			"What can the old owner still do while the new one waits?",
		}
	case v.change < next.attempt:
		return diagnosis{loads + ", and served without a write.", "What makes Consul refuse a write that the old owner has already sent?"}
	case v.is(v.change, unchanged):
		return diagnosis{loads + ". Its write changed nothing.", "What must differ, so that Consul refuses the old owner's write?"}
	}
	return diagnosis{facts: loads + "."}
}
