package whole_test

import (
	"cmp"
	"fmt"
	"time"

	whole "github.com/protocluster/workshop/chapters/chapter4/19_whole"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// An overlap is two activations of one identity on different members. The callers of its methods hold w.mu.
type overlap struct {
	w          *world
	old, young *probe // in the order of the views in which they began
}

func (w *world) overlapOf(first, second *probe) overlap {
	if second.view.epoch < first.view.epoch {
		first, second = second, first
	}
	return overlap{w: w, old: first, young: second}
}

const (
	// lastSteps matches the lesson's figure and hints.
	lastSteps = "the time to notice, and three steps: a start, a Receive and Stop."

	checkEachOne = "Check before each message. " +
		"A select chooses at random among its ready cases, so a check in one case can lose many times in a row."
)

// The lessons of an overlap. Each must be true in every round, because a change for round 6 can fail a test of round 4.
var (
	noView = mistake("any-member-may-host",
		"Rule 1: the members must agree on a host. "+
			"Learn who they are from Heartbeat, compute the identity's owner, and Send the message there.")

	twoOwners = mistake("any-member-may-host",
		"Rule 1: a view gives an identity one owner, which every member must compute alike, whatever a map's order. "+
			"The sender may have another view, so Serve must check its own.")

	quickChanges = advice("Rule 1: after quick changes, any earlier view may still be in use, even a missed one. " +
		"Each needs the whole wait, counted from when it was replaced.")

	staleAnswer = mistake("an-answer-is-fresh",
		"Rule 1: a late answer shows the cluster as it was earlier. "+
			"Count its lease from when you asked, and don't let it replace a newer view.")

	earlyHandoff = advice("Rule 1: a handoff is complete only when Stop has returned on every earlier host, " +
		"and none of them can start the actor again. An error from Send, even ErrNotDelivered, releases nothing.")

	uncheckedQueue = mistake("a-select-takes-turns", "Rule 1: an actor with a queue must stop in time too. "+checkEachOne)

	missedView = mistake("i-see-every-view",
		"Rule 1: this member missed a view, in which anyone may have owned the identity. "+
			"It needs the whole wait, counted from when the new view arrived.")

	outlivedLease = mistake("silence-means-stopped",
		"Rule 1: the old host must stop its actors when its lease expires. "+
			"The new host's wait must cover that lease, "+lastSteps)

	lateStop = advice("Rule 1: an actor must stop soon after its member loses it, even if it gets no messages. " + checkEachOne)

	shortWait = mistake("everyone-has-my-view",
		"Rule 1: whenever a member may have gained an identity, even with its first view, "+
			"it must wait for the old host to stop the actor. That takes a heartbeat (from round 5, a whole lease), "+lastSteps)
)

// explain returns the lesson that the evidence supports, and that evidence. The first case that fits is the most specific.
func (o overlap) explain() (facts string, f story.Failure) {
	old, young := o.old, o.young
	started := fmt.Sprintf("%s started it %.1fs after view %d arrived.", young.host, o.waited().Seconds(), young.view.epoch)

	switch {
	case old.view.epoch == 0:
		return fmt.Sprintf("%s had no view when it started it.", old.host), noView

	case o.waitedLessThanUsual() && !o.isHandoff():
		return o.explainQuickChanges()

	case o.actedOnLateAnswer():
		return fmt.Sprintf("%s received a view %.1fs after asking for it.", old.host, o.answerDelay().Seconds()), staleAnswer

	case old.view.epoch == young.view.epoch || o.w.round == routing:
		facts = fmt.Sprintf("%s started it in view %d, and %s in view %d.", old.host, old.view.epoch, young.host, young.view.epoch)
		return facts, twoOwners

	case o.isHandoff():
		return started + " The two had tried to exchange a request without a message.", earlyHandoff

	case o.keptTakingMessages():
		late := old.last.received.Sub(old.host.firstStop)
		facts = fmt.Sprintf("%s took a queued message %.1fs after it had begun to stop other actors.", old.host, late.Seconds())
		return facts, uncheckedQueue

	case o.secondChangeEndedWait():
		return o.explainQuickChanges()

	case o.ignoredMissedView():
		return fmt.Sprintf("%s It never saw view %d.", started, young.view.epoch-1), missedView

	case o.isOldHostFaulty() && !o.skippedFirstWait():
		facts, f = o.explainLease()
		return started + " " + facts, f

	case o.ignoredNewView():
		return fmt.Sprintf("%s %s still hosted it in view %d.", started, old.host, old.host.view.epoch), lateStop
	}
	return started, shortWait
}

func (o overlap) explainQuickChanges() (facts string, f story.Failure) {
	view := o.young.view
	facts = fmt.Sprintf("Views %d and %d reached %s %.1fs apart, and it then waited %.1fs. %s had started the actor in view %d.",
		view.epoch-1, view.epoch, o.young.host, view.after.Seconds(), o.waited().Seconds(), o.old.host, o.old.view.epoch)

	f = quickChanges
	if o.secondChangeEndedWait() { // only round 6 gives a reason to skip a wait
		f.Misconception = "only-the-previous-view-counts"
		f.Read = sections[staying]
	}
	return facts, f
}

func (o overlap) explainLease() (facts string, f story.Failure) {
	old := o.old
	stop := "called Stop"
	if old.stopBegan.IsZero() {
		stop = "still hadn't called Stop"
	}
	facts = fmt.Sprintf("%s %s %.1fs after sending its last answered heartbeat.", old.host, stop, o.leaseUsed().Seconds())

	f = outlivedLease
	wasFirstToStop := !old.stopBegan.IsZero() && old.stopBegan.Equal(old.host.firstStop)
	if old.wasQueued && wasFirstToStop && o.waited() > prompt { // no other actor shows when the host noticed
		f.Lesson += " " + checkEachOne
	}
	return facts, f
}

// isHandoff reports whether the two hosts tried to exchange a request of their own, around the change or after it.
func (o overlap) isHandoff() bool {
	oldHost, newHost := o.old.host, o.young.host
	consulted := later(oldHost.consulted[newHost.name], newHost.consulted[oldHost.name])
	return o.young.view.since.Sub(consulted) < prompt
}

// The evidence about the new host.

// waited returns for how long the new host had had its view when it started the actor.
func (o overlap) waited() time.Duration { return o.young.began.Sub(o.young.view.since) }

// waitedLessThanUsual reports whether a second view arrived during a wait, and a whole wait would have been enough.
func (o overlap) waitedLessThanUsual() bool {
	usual := o.w.usualWait
	arrivedDuringWait := o.young.view.after < usual && !o.young.view.missed
	wasShort := o.waited()+whole.MaxStep < usual
	oldWasOnTime := o.leaseUsed()+whole.MaxStep < usual
	return arrivedDuringWait && wasShort && oldWasOnTime
}

// secondChangeEndedWait reports whether the actor started right after the second of two quick changes.
func (o overlap) secondChangeEndedWait() bool {
	view := o.young.view
	sawBoth := view.epoch >= o.old.view.epoch+2 && !view.missed
	wereQuick := view.after < whole.Silence-o.waited()
	return sawBoth && wereQuick && o.waited() < prompt
}

// ignoredMissedView reports whether the epoch jumped, and the old host's lease is no better explanation.
func (o overlap) ignoredMissedView() bool {
	if o.w.round < surviving || !o.young.view.missed {
		return false
	}
	return o.waited() < prompt || !o.isOldHostFaulty()
}

// skippedFirstWait reports whether the actor started right after the new host's first view.
func (o overlap) skippedFirstWait() bool {
	return o.waited() <= prompt && o.young.view.epoch <= o.young.host.listed
}

// The evidence about the old host.

func (o overlap) isOldHostFaulty() bool { return time.Now().Before(o.old.host.healthy) }

// hostedUntil returns when the old activation began to stop, or the current time if it hasn't.
func (o overlap) hostedUntil() time.Time { return cmp.Or(o.old.stopBegan, time.Now()) }

// leaseUsed returns for how long the old host kept the actor after sending its last answered heartbeat.
func (o overlap) leaseUsed() time.Duration { return o.hostedUntil().Sub(o.old.host.view.asked) }

// answerDelay returns the longer delay of two views: the one in which the old activation began, and its host's latest.
func (o overlap) answerDelay() time.Duration { return max(o.old.view.delay, o.old.host.view.delay) }

// actedOnLateAnswer reports whether that delay is long enough to explain the overlap.
func (o overlap) actedOnLateAnswer() bool {
	if o.answerDelay() > whole.Silence {
		return true
	}
	return o.answerDelay() > 5*latency && o.isOldHostFaulty() && !o.young.view.missed
}

// keptTakingMessages reports whether the old activation worked on its queue while its host was stopping other actors.
func (o overlap) keptTakingMessages() bool {
	noticed := o.old.host.firstStop
	return o.old.wasQueued && !noticed.IsZero() && o.old.last.received.After(noticed)
}

// ignoredNewView reports whether the old host kept the actor in a view that had taken it away.
func (o overlap) ignoredNewView() bool {
	latest := o.old.host.view
	hadTimeToNotice := latest.epoch >= o.young.view.epoch && o.hostedUntil().Sub(latest.since) > prompt

	join := o.young.host.listed
	idledThroughJoin := o.old.view.epoch < join && join < latest.epoch && o.old.state == idle

	return hadTimeToNotice || idledThroughJoin
}
