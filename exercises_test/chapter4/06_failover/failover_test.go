package failover_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

func TestFailover_ActorsBecomeReachable(t *testing.T) {
	story.OneThread(t)
	story.Seeds(t, 30, "One lease duration after a member is removed, its actors are reachable through every remaining member.",
		func(_ *testing.T, s *story.Story, r *rand.Rand) {
			w := newWorld(s, r, 4)
			w.starts()
			victim := w.host(w.accounts[r.IntN(len(w.accounts))])
			w.Run(w.Since() + time.Duration(r.Int64N(int64(time.Second))))
			w.kill(victim.proc.Name, time.Minute)
			killed := w.Since()
			w.Run(killed + failureTimeout + tick + beat)
			lastSeen := w.Since()
			w.Run(lastSeen + term)
			w.reachable(victim)
			for _, a := range w.accounts {
				if gap := a.gap(killed, lastSeen+term); victim.active[a.id] == nil && gap > term/2 {
					s.Fatal(story.Failure{
						Misconception: "stops-the-world",
						Happened:      fmt.Sprintf("%s was not hosted on the killed member %s, but was unavailable for %v.", a.id, victim.id, gap),
						Lesson:        "Only identities that the failed member owned can still be active on it.", Read: "waiting-for-previous-owners",
					})
				}
			}
		})
}

// reachable fails the test unless every account is reachable through every surviving
// member.
func (w *world) reachable(victim *node) {
	type asked struct {
		through *node
		of      *account
		outcome func() error
	}
	var all []asked
	for i, name := range []string{"n1", "n2", "n3"} {
		for _, a := range w.accounts {
			if n := w.now(name); n != victim {
				all = append(all, asked{n, a, w.ask(n, a, -1-i)})
			}
		}
	}
	w.Run(w.Since() + requestTimeout)
	for _, q := range all {
		err := q.outcome()
		if err == nil {
			continue
		}
		f := story.Failure{
			Misconception: "waits-for-ever",
			Happened:      fmt.Sprintf("%s was killed, and was removed from the view one lease duration ago. Then %s received a request for %s.", victim.id, q.through.id, q.of.id),
			Got:           err, Want: "a reply",
			Lesson: "The killed member's lease has expired by now, even if the member was only paused.", Read: "waiting-for-previous-owners",
		}
		if q.through.cache[q.of.id] == victim.id {
			f.Misconception, f.Read = "nobody-re-asks", "reporting-departed-members"
			f.Lesson = fmt.Sprintf("%s still sends the account's requests to %s because of a stale cache entry. Change must return the members that are gone.", q.through.id, victim.id)
		}
		w.s.Fatal(f)
	}
}

func TestFailover_ResumedMemberRejectsExpiredLease(t *testing.T) {
	story.OneThread(t)
	story.Seeds(t, 30, "A paused member resumes serving if its lease is still valid, and rejects requests if it has expired.",
		func(_ *testing.T, s *story.Story, r *rand.Rand) {
			w := newWorld(s, r, 1)
			w.starts()
			a := w.accounts[0]
			host := w.host(a)
			other := w.now(map[string]string{"n1": "n2", "n2": "n3", "n3": "n1"}[host.proc.Name])
			activation := host.active[a.id]

			w.pause(host.proc.Name, failureTimeout/3)
			w.Run(w.Since() + failureTimeout/3 + 2*requestTimeout)
			short := w.ask(other, a, -1)
			w.Run(w.Since() + requestTimeout)
			if err := short(); err != nil || host.active[a.id] != activation {
				s.Fatal(story.Failure{
					Happened: fmt.Sprintf("%s was paused for only %v. Then it received a request for %s, which it hosts.", host.id, failureTimeout/3, a.id),
					Got:      err, Want: "a reply from the existing activation",
					Lesson: "A pause shorter than the lease is harmless. A member may keep serving while its lease is valid.", Read: "leases",
				})
			}

			lasting := term + time.Duration(r.Int64N(int64(term)))
			w.pause(host.proc.Name, lasting)
			w.Run(w.Since() + lasting/2)
			other.cache[a.id] = host.id // restore the entry from before host was removed
			long := w.ask(other, a, -2)
			s.Note(other.proc.Name, "asks %s for %s", host.id, a.id)
			w.Run(w.Since() + lasting/2 + requestTimeout)
			w.checkDurable()
			if err := long(); !s.Is(err, actor.ErrNotDelivered) || slices.Contains(w.database[a.id], -2) {
				s.Fatal(story.Failure{
					Misconception: "same-epoch-is-enough",
					Happened:      fmt.Sprintf("%s was paused for %v. As soon as it resumed, it served %s.", host.id, lasting, a.id),
					Got:           fmt.Sprint("error ", err), Want: "an error matching actor.ErrNotDelivered",
					Lesson: "The member hadn't seen a newer epoch. Only its clock could show that the lease had expired.",
					Otherwise: "A member whose lease has expired must execute nothing, and reject the request with an error that " +
						"matches actor.ErrNotDelivered.",
					Read: "leases",
				}.If(err == nil))
			}
		})
}

func TestFailover_OneActivationAtATime(t *testing.T) {
	seeds := 200
	if testing.Short() { // the check for data races follows a full run, and the simulation has only one goroutine
		seeds = 30
	}
	story.OneThread(t)
	story.Seeds(t, seeds, "Despite crashes, pauses and partitions, an identity is active on one member at a time, and no acknowledged write is lost.",
		func(_ *testing.T, s *story.Story, r *rand.Rand) {
			w := newWorld(s, r, 3)
			w.starts()
			quiet := w.nemesis(r) + term + 2*time.Second
			w.Run(quiet + time.Second)
			w.checkDurable()
			w.serving(quiet, quiet+time.Second, story.Failure{
				Misconception: "waits-for-ever", Happened: "All faults have ended.",
				Lesson: "Once all the old leases have expired, there is no reason to keep waiting.", Read: "leases",
			})
		})
}

// Limitation: the lease is checked before a write is sent, and the database doesn't check
// it again.
func TestLimitation_InFlightWriteArrivesLate(t *testing.T) {
	const late = 5 * time.Second
	story.OneThread(t)
	story.Seeds(t, 10, "A write that is sent under a valid lease but arrives after the failover overwrites newer data.",
		func(_ *testing.T, s *story.Story, r *rand.Rand) {
			w := newWorld(s, r, 1)
			w.starts()
			a := w.accounts[0]
			host := w.host(a)

			s.Note(host.proc.Name, "has a lease, sends a write")
			write := append(slices.Clone(host.active[a.id].deposits), -1)
			w.kill(host.proc.Name, time.Minute)
			w.At(w.Since()+late-requestTimeout, w.client.Kill)
			w.At(w.Since()+late, func() {
				s.Note("database", "the write arrives")
				w.database[a.id] = write
			})
			w.Run(w.Since() + late + time.Second)
			s.Note("", "%s", cmp.Or(w.lost(), "No acknowledged deposit was lost."))
		})
}
