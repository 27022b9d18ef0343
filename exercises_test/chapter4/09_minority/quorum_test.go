package minority_test

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	minority "github.com/protocluster/workshop/chapters/chapter4/09_minority"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Start reading here. n1 is one of five voters, so it needs two votes besides its own.
// q.until(at, since, …) checks that n1's lease, at the time at, runs from the time since.
func TestUntil_OneVoteDoesNotExtendLease(t *testing.T) {
	s := story.Begin(t, "One recent vote does not extend the lease beyond what the majority has granted.")
	q := quorum(s, "n1, n2, n3, n4, n5")
	q.granted(100*time.Millisecond, "n2, n3")
	q.granted(200*time.Millisecond, "n4")
	q.until(250*time.Millisecond, 100*time.Millisecond, story.Failure{
		Misconception: "one-answer-is-enough",
		Happened:      "Only n4 has granted the request sent at 200ms. n2 and n3 granted the one sent at 100ms.",
		Lesson:        "Sort the voters' latest send times. How far back do you have to go to include a majority?",
		Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
			"granted. Without such a request, there is no lease.",
		Read: "computing-the-lease",
	})
	q.granted(200*time.Millisecond, "n3")
	q.granted(50*time.Millisecond, "n3, n4")
	q.until(250*time.Millisecond, 200*time.Millisecond, story.Failure{
		Misconception: "trusts-arrival-order",
		Happened:      "n3 and n4 granted the request sent at 200ms. Then their votes for an older request arrived.",
		Lesson:        "A late vote for an old request must not replace a newer vote.",
		Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
			"granted. Without such a request, there is no lease.",
		Read: "computing-the-lease",
	})
	q.until(450*time.Millisecond, 200*time.Millisecond, story.Failure{
		Happened: "Time has passed, with no new votes.", Lesson: "Only new votes can extend a lease.", Read: "computing-the-lease",
	})
}

const term = time.Second

// noon returns the start time for tests that don't simulate a cluster.
func noon() time.Time { return time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC) }

// view returns a view of the given members. Each is up unless a status follows its name,
// as in "n1, n2 leaving".
func view(epoch uint64, members string) *cluster.View {
	v := &cluster.View{Epoch: epoch}
	for text := range strings.SplitSeq(members, ", ") {
		id, status, _ := strings.Cut(text, " ")
		m := cluster.Member{ID: id, Address: id + ":8080", Kinds: []string{"user"}, Status: cluster.Up}
		for _, s := range []cluster.Status{cluster.Joining, cluster.Leaving, cluster.Down} {
			if s.String() == status {
				m.Status = s
			}
		}
		v.Members = append(v.Members, m)
	}
	return v
}

// voted wraps n1's quorum and traces the calls to it. Times are relative to noon.
type voted struct {
	s      *story.Story
	quorum *minority.Quorum
	epoch  uint64
}

func quorum(s *story.Story, members string) *voted {
	q := &voted{s: s, quorum: minority.New("n1", term)}
	q.change(0, members)
	return q
}

func (q *voted) change(at time.Duration, members string) {
	q.epoch++
	q.quorum.Change(noon().Add(at), view(q.epoch, members))
	for _, m := range view(q.epoch, members).Members { // so that a member that never votes has a lane too
		q.s.Draw(trace.Event{Lane: m.ID, Text: fmt.Sprint("is ", m.Status), Routine: true})
	}
	q.s.NoteAs(trace.Event{Kind: trace.View, Lane: "n1"}, "", "at %v: the view is %s", at, members)
}

// granted records votes from members for a request sent at the given time, and fails the
// test on error.
func (q *voted) granted(sent time.Duration, members string) {
	for id := range strings.SplitSeq(members, ", ") {
		q.s.Need(q.s.DidAs(story.Message(id, "n1", ""), fmt.Sprintf("%s grants the request sent at %v", id, sent), q.quorum.Granted(id, noon().Add(sent))), story.Failure{
			Happened: "Granted rejected a vote from " + id + ", which is a current or proposed voter.",
			Lesson:   "Accept votes from both current and proposed voters.", Read: "the-voting-set",
		})
	}
}

// until checks that, at the given time, the lease expires one lease duration after since.
// If since is never, it checks that there is no lease.
func (q *voted) until(at, since time.Duration, f story.Failure) {
	got, end := "none", q.quorum.Until(noon().Add(at))
	if !end.IsZero() {
		got = fmt.Sprint("until ", end.Sub(noon()))
	}
	want := "none"
	if since != never {
		want = fmt.Sprint("until ", since+term)
	}
	q.s.NoteAs(trace.Event{Lane: "n1"}, "", "at %v: lease %s", at, got)
	if got != want {
		f.Got, f.Want = got, want
		switch longer := got != "none" && (since == never || end.After(noon().Add(since+term))); f.Misconception {
		case "nobody-asks-himself":
			f = f.If(got == "none" || end.Equal(noon().Add(term))) // at most its explicit vote at 0s counted
		case "stops-on-one-missed-beat", "never-restarts", "the-old-decide-alone":
			f = f.If(!longer)
		case "one-answer-is-enough", "half-is-enough", "always-an-elector", "every-vote-counts", "yesterdays-majority", "the-new-outvote-the-old":
			f = f.If(longer)
		}
		q.s.Fatal(f)
	}
}

const never = time.Duration(-1)

func TestUntil_CountsFromTheMajority(t *testing.T) {
	s := story.Begin(t, "A lease runs from the latest send time for which a majority has voted.")
	for _, row := range []struct{ members, wants string }{
		{"n1", ""}, {"n1, n2, n3", "n2"}, {"n1, n2, n3, n4, n5", "n2, n4"}, {"n0, n1, n2", "n0"},
	} {
		q := quorum(s, row.members)
		q.granted(0, "n1")
		if row.wants == "" {
			q.until(300*time.Millisecond, 300*time.Millisecond, story.Failure{
				Misconception: "nobody-asks-himself",
				Happened:      "n1 is the only member, so it is a majority by itself.",
				Lesson:        "A member always votes for itself, immediately.",
				Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters " +
					"have granted. Without such a request, there is no lease.",
				Read: "computing-the-lease",
			})
			continue
		}
		if strings.Contains(row.members, ", n3") {
			q.until(time.Millisecond, never, story.Failure{
				Misconception: "one-answer-is-enough",
				Happened:      fmt.Sprintf("The voters are %s, and only n1 itself has voted.", row.members),
				Lesson:        "One vote is not a majority of three or more.",
				Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters " +
					"have granted. Without such a request, there is no lease.",
				Read: "computing-the-lease",
			})
		}
		q.granted(10*time.Millisecond, row.wants)
		q.until(20*time.Millisecond, 10*time.Millisecond, story.Failure{
			Misconception: "stops-on-one-missed-beat",
			Happened:      fmt.Sprintf("The voters are %s. A majority, %s and n1 itself, granted the request sent at 10ms. The others did not.", row.members, row.wants),
			Lesson:        "A majority is enough. If you require every vote, one late response costs you the lease.",
			Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
				"granted. Without such a request, there is no lease.",
			Read: "computing-the-lease",
		})
	}
}

func TestUntil_HalfIsNotEnough(t *testing.T) {
	s := story.Begin(t, "Exactly half of the voters is not a majority.")
	for _, row := range []struct{ members, half, more string }{
		{"n1, n2", "", "n2"}, {"n1, n2, n3, n4", "n2", "n3"}, {"n1, n2, n3, n4, n5, n6", "n2, n6", "n4"},
	} {
		q := quorum(s, row.members)
		q.granted(0, "n1")
		if row.half != "" {
			q.granted(10*time.Millisecond, row.half)
		}
		q.until(20*time.Millisecond, never, story.Failure{
			Misconception: "half-is-enough",
			Happened:      fmt.Sprintf("The voters are %s, and exactly half have voted: n1 %s.", row.members, row.half),
			Lesson:        "If one half could serve, so could the other.",
			Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
				"granted. Without such a request, there is no lease.",
			Read: "computing-the-lease",
		})
		q.granted(20*time.Millisecond, row.more)
		if row.half != "" {
			q.granted(20*time.Millisecond, row.half)
		}
		q.until(30*time.Millisecond, 20*time.Millisecond, story.Failure{
			Misconception: "stops-on-one-missed-beat",
			Happened:      fmt.Sprintf("The voters are %s, and more than half have voted: n1, %s %s.", row.members, row.more, row.half),
			Lesson: "More than half of the voters is a majority, so n1 must have a lease. Check how you compute the majority, and " +
				"that n1 counts itself.",
			Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
				"granted. Without such a request, there is no lease.",
			Read: "computing-the-lease",
		})
	}
}

func TestGranted_RejectsNonVoters(t *testing.T) {
	s := story.Begin(t, "Only members that are up may vote. Any other vote is an error.")
	q := quorum(s, "n1, n2, n3, n4 joining, n5 leaving, n6 down")
	q.granted(10*time.Millisecond, "n2")
	for _, id := range []string{"n4", "n5", "n6", "n7"} {
		if err := s.Did(id+" answers", q.quorum.Granted(id, noon().Add(20*time.Millisecond))); err == nil {
			s.Fatal(story.Failure{
				Misconception: "every-vote-counts",
				Happened:      id + " is not a voter: n4 is joining, n5 is leaving, n6 is down, and n7 is not in the view.",
				Got:           "no error", Want: "an error",
				Lesson: "Both sides of a partition must count the same voters, and they may disagree about members that are joining or leaving.", Read: "the-voting-set",
			})
		}
	}
	q.until(30*time.Millisecond, 10*time.Millisecond, story.Failure{
		Misconception: "every-vote-counts",
		Happened:      "n4 to n7, which are not voters, granted the request sent at 20ms.",
		Lesson:        "Only the votes of voters count toward the lease.",
		Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
			"granted. Without such a request, there is no lease.",
		Read: "the-voting-set",
	})
}

func TestUntil_NonVoterDoesNotCountItself(t *testing.T) {
	s := story.Begin(t, "A member that is not a voter needs a majority of the voters, and does not count itself.")
	for _, members := range []string{"n1 leaving, n2, n3", "n1 joining, n2, n3"} {
		q := quorum(s, members)
		q.granted(10*time.Millisecond, "n2")
		q.until(20*time.Millisecond, never, story.Failure{
			Misconception: "always-an-elector",
			Happened:      fmt.Sprintf("The view is %s, and only n2 has voted.", members),
			Lesson:        "The voters are n2 and n3, and one of two is not a majority. A member that isn't a voter can't vote for itself.",
			Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
				"granted. Without such a request, there is no lease.",
			Read: "the-voting-set",
		})
		q.granted(15*time.Millisecond, "n3")
		q.until(20*time.Millisecond, 10*time.Millisecond, story.Failure{
			Happened: fmt.Sprintf("The view is %s, and n2 and n3 have voted.", members), Lesson: "Every voter has voted.", Read: "the-voting-set",
		})
	}
}

func TestQuorum_NoLeaseWithoutVoters(t *testing.T) {
	s := story.Begin(t, "Until a member has seen a view with a member that is up, it has no voters and no lease.")
	s.Need(s.Did("n1 votes for itself", quorum(s, "n1").quorum.Granted("n1", noon())), story.Failure{
		Happened: "Granted rejected a vote from n1, the only member.", Lesson: "Granted may also be called with the member's own vote.", Read: "the-voting-set",
	})
	q := &voted{s: s, quorum: minority.New("n1", term)}
	for range 2 {
		if err := s.Did("n1 votes for itself", q.quorum.Granted("n1", noon())); err == nil {
			s.Fatal(story.Failure{
				Misconception: "every-vote-counts", Happened: "No member is up, but Granted accepted a vote from n1.",
				Lesson: "A member becomes a voter only when a view lists it as up.", Read: "the-voting-set",
			})
		}
		q.until(time.Millisecond, never, story.Failure{
			Misconception: "every-vote-counts",
			Happened:      "No member is up.",
			Lesson:        "An empty voting set has no majority.",
			Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
				"granted. Without such a request, there is no lease.",
			Read: "computing-the-lease",
		})
		q.change(0, "n1 joining")
	}
	q.change(time.Second, "n1")
	q.until(1100*time.Millisecond, 1100*time.Millisecond, story.Failure{
		Misconception: "nobody-asks-himself",
		Happened:      "n1 is now up, and is the only member.",
		Lesson:        "It is a majority by itself.",
		Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
			"granted. Without such a request, there is no lease.",
		Read: "computing-the-lease",
	})
}

func TestChange_OneOfTwoLeavesGracefully(t *testing.T) {
	s := story.Begin(t, "When one of two members leaves gracefully, the other keeps its lease.")
	q := quorum(s, "n1, n2")
	q.granted(900*time.Millisecond, "n2")
	q.change(time.Second, "n1, n2 leaving")
	q.granted(1100*time.Millisecond, "n2")
	q.change(1500*time.Millisecond, "n1")
	q.until(3*time.Second, 3*time.Second, story.Failure{
		Happened: "n2 started leaving at 1s, granted the request sent at 1.1s, and was gone at 1.5s.",
		Lesson:   "While n2 was leaving, both members voted, which made n1 the only voter.", Read: "changing-the-voters",
	})
}

func TestChange_UnreachableVotersStillCount(t *testing.T) {
	s := story.Begin(t, "Unreachable members still count toward the size of the voting set.")
	q := quorum(s, "n1, n2, n3, n4, n5")
	q.granted(900*time.Millisecond, "n2, n3, n4, n5")
	q.change(2*time.Second, "n1, n2")
	q.granted(2100*time.Millisecond, "n2")
	q.until(2200*time.Millisecond, 900*time.Millisecond, story.Failure{
		Misconception: "majority-of-the-visible",
		Happened:      "n1 and n2 are partitioned from the other three, and detect it at 2s. n2 has voted since then. The others last voted at 900ms.",
		Lesson:        "The other side runs the same code. If each side counts only the members it can see, or lets them alone approve new voters, each has a majority (split brain).",
		Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
			"granted. Without such a request, there is no lease.",
		Read: "the-voting-set",
	})
	q.change(4*time.Second, "n1, n2, n3, n4, n5")
	q.granted(4100*time.Millisecond, "n2, n5")
	q.until(4200*time.Millisecond, 4100*time.Millisecond, story.Failure{
		Misconception: "never-restarts",
		Happened:      "The partition healed at 4s. n2 and n5 granted the request sent at 4.1s.",
		Lesson:        "An expired lease can be acquired again as soon as a majority votes.",
		Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
			"granted. Without such a request, there is no lease.",
		Read: "recovering-from-a-partition",
	})
}

func TestChange_IgnoresVotesFromBeforeProposal(t *testing.T) {
	s := story.Begin(t, "Votes from before a proposal do not count toward it.")
	q := quorum(s, "n1, n2, n3, n4, n5")
	q.granted(900*time.Millisecond, "n2, n3, n4, n5")
	q.change(time.Second, "n1, n2")
	for at := 1100 * time.Millisecond; at < 3*time.Second; at += 300 * time.Millisecond {
		q.granted(at, "n2")
	}
	q.until(3*time.Second, 900*time.Millisecond, story.Failure{
		Misconception: "yesterdays-majority",
		Happened:      "n1 and n2 are partitioned from the other three, and detect it at 1s. The others' last votes were 100ms old at that point.",
		Lesson:        "Those votes predate the proposal, so they can't approve it. Count only requests sent at or after the view change.",
		Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
			"granted. Without such a request, there is no lease.",
		Read: "changing-the-voters",
	})
}

func TestChange_MajorityShrinksVotingSet(t *testing.T) {
	s := story.Begin(t, "Once a majority approves a smaller voting set, a majority of that set is enough.")
	q := quorum(s, "n1, n2, n3, n4, n5")
	q.granted(900*time.Millisecond, "n2, n3, n4, n5")
	q.change(time.Second, "n1, n2, n3")
	q.granted(1100*time.Millisecond, "n2, n3")
	q.change(2*time.Second, "n1, n2")
	q.granted(2100*time.Millisecond, "n2")
	q.until(2200*time.Millisecond, 2100*time.Millisecond, story.Failure{
		Misconception: "the-first-electors-for-ever",
		Happened:      "n4 and n5 failed at 1s. Then n1, n2 and n3, a majority of five, voted. n3 failed at 2s, and n2 has voted since.",
		Lesson: "Once a majority of the five has voted, the three must become the voters, and two of them are a majority. Check " +
			"when your voting set changes.",
		Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
			"granted. Without such a request, there is no lease.",
		Read: "changing-the-voters",
	})
	q.change(3*time.Second, "n1")
	q.granted(3100*time.Millisecond, "n1")
	q.until(3200*time.Millisecond, 2100*time.Millisecond, story.Failure{
		Misconception: "majority-of-the-visible",
		Happened:      "The voters were n1 and n2, and n2 failed.",
		Lesson:        "One of two is not a majority. From n2's side, it may look as though n1 failed.",
		Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
			"granted. Without such a request, there is no lease.",
		Read: "changing-the-voters",
	})
}

func TestChange_RestartReplacesVoter(t *testing.T) {
	s := story.Begin(t, "A restarted member replaces its previous incarnation in the voting set.")
	q := quorum(s, "n1, n2, n3")
	q.granted(900*time.Millisecond, "n2, n3")
	q.change(time.Second, "n1, n2, n3.2")
	q.granted(1100*time.Millisecond, "n2, n3.2")
	q.change(2*time.Second, "n1, n2.2, n3.2")
	q.granted(2100*time.Millisecond, "n3.2")
	q.until(2200*time.Millisecond, 2100*time.Millisecond, story.Failure{
		Misconception: "the-first-electors-for-ever",
		Happened:      "n3 restarted as n3.2 at 1s, and n2 restarted at 2s. n3.2 granted the request sent at 2.1s.",
		Lesson: "A restarted member is a new voter, so the voting set must change even if its size doesn't. Check that you " +
			"compare the IDs.",
		Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
			"granted. Without such a request, there is no lease.",
		Read: "changing-the-voters",
	})
}

func TestChange_JoinDoesNotInterruptLease(t *testing.T) {
	s := story.Begin(t, "The current voters remain in charge until the proposed voters have voted.")
	q := quorum(s, "n1, n2, n3")
	q.granted(900*time.Millisecond, "n2, n3")
	q.change(time.Second, "n1, n2, n3, n4, n5, n6")
	q.until(1010*time.Millisecond, 900*time.Millisecond, story.Failure{
		Misconception: "majority-of-the-visible",
		Happened:      "n4, n5 and n6 have just joined. n2 and n3 voted at 900ms.",
		Lesson:        "The new members haven't been asked yet. If they counted immediately, every join could interrupt service.",
		Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
			"granted. Without such a request, there is no lease.",
		Read: "changing-the-voters",
	})
	q.granted(1100*time.Millisecond, "n2, n3")
	q.until(1200*time.Millisecond, 1100*time.Millisecond, story.Failure{
		Misconception: "the-old-decide-alone",
		Happened:      "n4, n5 and n6 joined but never voted. n2 and n3 granted a request sent after they joined.",
		Lesson:        "Three of six is not a majority. If you switch now and the new members have crashed, no lease can ever be granted.",
		Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
			"granted. Without such a request, there is no lease.",
		Read: "changing-the-voters",
	})
}

func TestChange_RequiresBothMajorities(t *testing.T) {
	s := story.Begin(t, "A new voting set takes effect when majorities of both the old and the new set have voted.")
	q := quorum(s, "n1, n2, n3")
	q.granted(900*time.Millisecond, "n2, n3")
	q.change(time.Second, "n1, n2, n3, n4, n5, n6")
	q.granted(1100*time.Millisecond, "n4, n5, n6")
	q.until(1150*time.Millisecond, 900*time.Millisecond, story.Failure{
		Misconception: "the-new-outvote-the-old",
		Happened:      "n4, n5 and n6 joined, and granted the request sent at 1.1s. Of the old voters n1, n2 and n3, only n1 did.",
		Lesson:        "A majority of the new set is not enough, because n2 and n3 may be serving on the other side of a partition.",
		Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
			"granted. Without such a request, there is no lease.",
		Read: "changing-the-voters",
	})
	q.granted(1200*time.Millisecond, "n2")
	q.until(1250*time.Millisecond, 1100*time.Millisecond, story.Failure{
		Misconception: "the-first-electors-for-ever",
		Happened:      "Since 1.1s, a majority of the old set (n1, n2) and a majority of the new set (n1, n2, n4, n5, n6) have voted.",
		Lesson:        "All six are now voters, so the lease needs four votes.",
		Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
			"granted. Without such a request, there is no lease.",
		Read: "changing-the-voters",
	})
}

func TestChange_IgnoresWithdrawnAndStaleViews(t *testing.T) {
	s := story.Begin(t, "A withdrawn proposal never takes effect, and stale views are ignored.")
	q := quorum(s, "n1, n2, n3")
	q.granted(900*time.Millisecond, "n2, n3")
	q.change(time.Second, "n1, n2, n3, n4, n5")
	q.change(1100*time.Millisecond, "n1, n2, n3")
	q.granted(1200*time.Millisecond, "n2")
	q.until(1300*time.Millisecond, 1200*time.Millisecond, story.Failure{
		Happened: "n4 and n5 joined, and failed before they were approved as voters. n2 has voted since.", Lesson: "Two of three is a majority.", Read: "changing-the-voters",
	})
	for _, epoch := range []uint64{q.epoch - 1, q.epoch} {
		q.quorum.Change(noon().Add(1400*time.Millisecond), view(epoch, "n1"))
		s.Note("", "view n1 with epoch %d arrives after epoch %d", epoch, q.epoch)
		q.granted(1500*time.Millisecond, "n2")
		q.granted(1600*time.Millisecond, "n1")
		q.until(1700*time.Millisecond, 1500*time.Millisecond, story.Failure{
			Misconception: "trusts-arrival-order",
			Happened:      "Change was called with a view that is not newer than the current one.",
			Lesson:        "Compare epochs to decide which view is newer.",
			Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
				"granted. Without such a request, there is no lease.",
			Read: "changing-the-voters",
		})
	}
}

func TestChange_RepeatedProposalKeepsVotes(t *testing.T) {
	s := story.Begin(t, "A view that proposes the same voters again does not restart the vote.")
	q := quorum(s, "n1, n2, n3, n4, n5")
	q.granted(900*time.Millisecond, "n2, n3, n4, n5")
	q.change(2*time.Second, "n1, n2, n3")
	q.granted(2100*time.Millisecond, "n2")
	q.change(3*time.Second, "n1, n2, n3, n6 joining")
	q.granted(2900*time.Millisecond, "n3")
	q.until(3100*time.Millisecond, 2900*time.Millisecond, story.Failure{
		Misconception: "the-first-electors-for-ever",
		Happened: "n4 and n5 failed at 2s. n2 granted the request sent at 2.1s, and n3 the one sent at 2.9s. " +
			"Between their votes, n6 appeared as joining.",
		Lesson: "The same three voters have been proposed since 2s, and a majority of the five has voted since " +
			"then. A joining member doesn't change that.",
		Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
			"granted. Without such a request, there is no lease.",
		Read: "changing-the-voters",
	})
}

func TestChange_ApprovalStartsAtLatestProposal(t *testing.T) {
	s := story.Begin(t, "A proposal is approved by requests sent at or after its view change, and then the former voters are rejected.")
	q := quorum(s, "n1, n2, n3, n4, n5")
	q.change(time.Second, "n1, n2, n3, n4")
	q.granted(1100*time.Millisecond, "n2")
	q.change(2*time.Second, "n1, n2, n3")
	q.granted(2*time.Second, "n3")
	s.Need(s.Did("n5 grants the request sent at 0s", q.quorum.Granted("n5", noon())), story.Failure{Misconception: "one-vote-for-all-proposals",
		Happened: "Only n1 and n3 have voted since the proposal at 2s, so n5 is still a voter, but its vote was rejected.",
		Lesson:   "n2 voted on the previous proposal. A different proposal starts a new vote.", Read: "changing-the-voters"})
	q.granted(2*time.Second, "n2")
	if s.Did("n5 grants the request sent at 2s", q.quorum.Granted("n5", noon().Add(2*time.Second))) == nil {
		s.Fatal(story.Failure{Happened: "n1, n2 and n3 were proposed at 2s, and granted a request sent at 2s. Then Granted accepted a vote from n5.",
			Lesson: "A request sent at the instant of the view change counts, and a replaced voter can no longer vote.", Read: "changing-the-voters"})
	}
}

func TestGranted_ForgetsRejectedVotes(t *testing.T) {
	s := story.Begin(t, "A rejected vote does not count when its member later becomes a voter.")
	quorum(s, "n1").granted(0, "n1")
	q := quorum(s, "n1 joining")
	_ = s.Did("n2 grants the request sent at 10ms", q.quorum.Granted("n2", noon().Add(10*time.Millisecond)))
	q.change(20*time.Millisecond, "n1, n2, n3")
	q.until(30*time.Millisecond, never, story.Failure{
		Misconception: "records-rejected-votes",
		Happened:      "n2 voted only before it was a voter.",
		Lesson:        "Check that the member may vote before you record anything.",
		Otherwise: "The lease must end one lease duration after the latest request that a majority of the current voters have " +
			"granted. Without such a request, there is no lease.",
		Read: "the-voting-set",
	})
}

// The race detector reports any access that a solution leaves unguarded.
func TestQuorum_ConcurrentUse(t *testing.T) {
	story.Bubble(t, "A Quorum is safe for concurrent use.", func(_ *testing.T, s *story.Story) {
		q := quorum(s, "n1, n2, n3")
		q.granted(0, "n2")
		var callers sync.WaitGroup
		for i := range 4 {
			callers.Go(func() {
				for n := range 100 {
					_ = q.quorum.Granted("n2", noon().Add(time.Duration(i*100+99-n))) // the newest vote never arrives last
				}
			})
			callers.Go(func() { _ = q.quorum.Until(noon()) })
			callers.Go(func() { q.quorum.Change(noon(), view(1, "n1, n2, n3")) })
		}
		for n := range uint64(100) {
			q.quorum.Change(noon(), view(n+2, "n1, n2, n3"))
		}
		callers.Wait()
		q.until(term, 399, story.Failure{
			Happened: "Four goroutines recorded 400 votes.",
			Lesson:   "The newest vote of each voter must win, whichever goroutine records it.",
			Read:     "computing-the-lease",
		})
	})
}

// Limitation: a partition that shifts can leave both sides with a majority.
func TestLimitation_ShiftingPartition(t *testing.T) {
	s := story.Begin(t, "If a member switches sides after one side has changed its voters, both sides have a majority.")
	const all = "n1, n2, n3, n4, n5"
	n1, n3 := quorum(s, all), &voted{s: s, quorum: minority.New("n3", term)}
	n3.change(0, all)
	s.Note("", "partition: n1 n2 | n3 n4 n5; n3 requests votes")
	n1.change(time.Second, "n1, n2")
	n3.change(time.Second, "n3, n4, n5")
	n3.granted(2*time.Second, "n4, n5")
	s.Note("", "n5 switches sides: n1 n2 n5 | n3 n4; n3 and n1 request votes")
	at := noon().Add(5 * time.Second)
	_ = s.Did("n4 votes for n3", n3.quorum.Granted("n4", at))
	_ = s.Did("n2 and n5 vote for n1", errors.Join(n1.quorum.Granted("n2", at), n1.quorum.Granted("n5", at)))
	s.Note("n1", "has a lease: %v", n1.quorum.Until(at).After(at))
	s.Note("n3", "has a lease: %v", n3.quorum.Until(at).After(at))
}

// The race detector reports any access that a solution leaves unguarded.
func TestQuorum_ConcurrentVoterChanges(t *testing.T) {
	story.Bubble(t, "A Quorum is safe for concurrent use while its voters change.", func(_ *testing.T, s *story.Story) {
		q := quorum(s, "n1, n2, n3")
		q.granted(0, "n2")
		for n := range uint64(50) {
			now, joined := noon().Add(time.Duration(n)*term), fmt.Sprint("x", n)
			var callers sync.WaitGroup
			callers.Go(func() { q.quorum.Change(now, view(n+2, "n1, n2, "+joined)) })
			for _, voter := range []string{"n2", "n3", joined} {
				callers.Go(func() { _ = q.quorum.Until(now) })
				callers.Go(func() { _ = q.quorum.Granted(voter, now) })
			}
			callers.Wait()
			callers.Go(func() { _ = q.quorum.Granted("n2", now) }) // approves the new voters, unless its first vote did
			callers.Go(func() { _ = q.quorum.Until(now) })
			callers.Wait()
		}
	})
}
