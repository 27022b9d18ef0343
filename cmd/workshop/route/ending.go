package route

import (
	"cmp"
	"fmt"
	"slices"
)

// An Ending is what the tool and the book say once the exercises of an agenda have passed.
type Ending struct {
	Heading string
	Built   string // what the learner has built, or ""
	Next    []Suggestion
}

// A Suggestion is a way to continue after an agenda.
type Suggestion struct {
	Text    string // introduces the command
	Command string
	Lesson  *Exercise // the first one that it leads to, or nil
}

// The exercises that endings refer to.
const (
	kinds        = "4.1"
	lookup       = "4.4"
	failover     = "4.6"
	eviction     = "4.7"
	wiring       = "4.20"
	dockerLab    = "4.11"
	wallet       = "4.16"
	balance      = "4.17"
	wholeCluster = "4.19"
)

// partsLab is the command of the lab that runs the learner's parts as a cluster.
const partsLab = "parts"

const finishedWithoutDocker = "Apart from the Docker lab, you've finished the agenda %s!"

// Ending returns the ending of the learner's agenda, or nil if there is no agenda or one of its exercises is open.
// An instructor can edit an agenda, so the text depends on its last exercise instead of its name.
func (r *Route) Ending() *Ending {
	exercises := r.Exercises()
	if !r.onAgenda || slices.ContainsFunc(exercises, r.learner.isOpen) {
		return nil
	}

	tested := r.tested()
	isAtLab := r.AwaitsLab(tested) && slices.Contains(exercises, tested)
	switch {
	case isAtLab && tested.ID == dockerLab && slices.Contains(r.learner.Agenda, eviction) && !r.owesPartsLab():
		return r.ending(finishedWithoutDocker)
	case isAtLab && (r.LabAfter(tested).Command != partsLab || tested == exercises[len(exercises)-1]):
		return r.ending("After the lab, you've finished the agenda %s.")
	}
	return r.ending("You've finished the agenda %s!")
}

// EarlyEnding returns the ending for a learner without Docker, whose agenda ends with the parts lab. It returns nil unless
// the agenda includes Eviction, and the Docker lab is its last exercise and the only one that is open.
func (r *Route) EarlyEnding() *Ending {
	exercises := r.Exercises()
	firstOpen := slices.IndexFunc(exercises, r.learner.isOpen)
	onlyDockerIsLeft := r.onAgenda && firstOpen == len(exercises)-1 && exercises[firstOpen].ID == dockerLab
	switch {
	case !onlyDockerIsLeft || !slices.Contains(r.learner.Agenda, eviction):
		return nil
	case r.owesPartsLab():
		return r.ending("After the parts lab, only the Docker lab is left of the agenda %s.")
	}
	return r.ending(finishedWithoutDocker)
}

// lastMilestone returns the ID of the exercise that decides how the agenda ends.
func (r *Route) lastMilestone() string {
	exercises := r.Exercises()
	last := exercises[len(exercises)-1].ID
	if last == wallet && slices.Contains(r.learner.Agenda, wiring) { // other agendas end with Wallet too, but build no cluster
		return wiring
	}
	return last
}

// ending returns the ending of the agenda. The heading is a format for the agenda's name.
func (r *Route) ending(heading string) *Ending {
	end := &Ending{Heading: fmt.Sprintf(heading, Slug(r.learner.AgendaName))}

	// A suggestion remains while any of its exercises is open, or ends in a lab that the learner has skipped.
	isLeft := func(e *Exercise) bool {
		return r.learner.isOpen(e) || r.skippedLab(e) && e.Page() == r.LabAfter(e).Page
	}
	suggest := func(ids []string, s Suggestion) {
		covered := lookUp(r.course, ids)
		if i := slices.IndexFunc(covered, isLeft); i >= 0 {
			s.Lesson = covered[i]
			end.Next = append(end.Next, s)
		}
	}
	switch r.lastMilestone() {
	case wholeCluster:
		end.Built = "You built a cluster without a library. It starts actors on demand, routes calls to them and evicts the idle ones, " +
			"and it keeps each on one member through joins, crashes and partitions."
		suggest([]string{wallet}, Suggestion{
			Text:    "Your counter starts again from 1 whenever it moves. Wallet repairs that:",
			Command: "go tool workshop watch wallet",
		})
		suggest([]string{kinds, lookup, failover, eviction, wiring}, Suggestion{
			Text: "Write kinds, lookup, failover and eviction as separate parts, and run them as a cluster. " +
				`Switch agendas, and then run "make test-chapter4":`,
			Command: "go tool workshop start -agenda cluster-day",
		})
	case eviction, wiring, dockerLab:
		end.Built = r.describeParts()
		if r.skippedLab(r.lastPart()) {
			end.Next = append(end.Next, Suggestion{
				Text:    "Run a cluster of nothing but those parts. It needs no Docker:",
				Command: "go tool workshop lab " + partsLab,
			})
		}
		suggest([]string{wiring}, Suggestion{
			Text:    "Connect them into a member yourself:",
			Command: "go tool workshop watch wiring",
		})
		suggest([]string{wallet}, Suggestion{
			Text:    "Add a wallet, whose money survives a kill and a pause:",
			Command: "go tool workshop watch wallet",
		})
		if _, hasWallet := r.learner.Passes[wallet]; hasWallet {
			suggest([]string{balance}, Suggestion{
				Text:    "Your deposits are safe. Make reads from memory safe too:",
				Command: "go tool workshop watch balance",
			})
		}
		suggest([]string{dockerLab}, Suggestion{
			Text:    "If you have Docker, run your parts in containers, and kill and pause the members:",
			Command: "go tool workshop watch docker-lab",
		})
		suggest([]string{wholeCluster}, Suggestion{
			Text:    "Write a whole member without the library:",
			Command: "go tool workshop watch whole-cluster",
		})
	}

	end.Next = append(end.Next, Suggestion{Text: "Continue with the complete course:", Command: "go tool workshop start -agenda all"})
	return end
}

// describeParts describes what a learner has built by finishing the parts of the cluster day.
func (r *Route) describeParts() string {
	text := "You built kinds, placement, lookup, a lease, failover and eviction"
	if _, isWired := r.learner.Passes[wiring]; isWired {
		text += ", and wired them into a member"
	}
	text += ". Together they find or start an actor, move it when its member fails, and stop it when it is idle."
	if _, hasWallet := r.learner.Passes[wallet]; hasWallet {
		text += " Your wallet counts every acknowledged deposit once."
	}
	return text
}

// lastPart returns the exercise that the last run of the parts lab follows.
func (r *Route) lastPart() *Exercise {
	e := r.find(wiring)
	if e == nil {
		return nil
	}
	return cmp.Or(r.find(r.movesLabTo(e)), e)
}

// owesPartsLab reports whether the agenda includes the last run of the parts lab, and the learner has yet to make it.
func (r *Route) owesPartsLab() bool {
	e := r.lastPart()
	return slices.Contains(r.Exercises(), e) && !r.learner.Passes[e.ID].RanLab
}

// skippedLab reports whether the learner has passed e, which may be nil, and has moved on without running its lab.
func (r *Route) skippedLab(e *Exercise) bool { return r.AwaitsLab(e) && e != r.tested() }
