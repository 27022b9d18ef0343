package route

import (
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
	dockerLab    = "4.11"
	wallet       = "4.16"
	wholeCluster = "4.19"
)

// Ending returns the ending of the learner's agenda, or nil if there is no agenda or one of its exercises is open.
// An instructor can edit an agenda, so the text depends on its last exercise instead of its name.
func (r *Route) Ending() *Ending {
	exercises := r.Exercises()
	if !r.onAgenda || slices.ContainsFunc(exercises, r.learner.isOpen) {
		return nil
	}

	name := Slug(r.learner.AgendaName)
	end := &Ending{Heading: fmt.Sprintf("You've finished the agenda %s!", name)}
	if tested := r.tested(); r.AwaitsLab(tested) && slices.Contains(exercises, tested) {
		end.Heading = fmt.Sprintf("After the lab, you've finished the agenda %s.", name)
	}

	// A suggestion remains while any of its exercises is open.
	suggest := func(ids []string, s Suggestion) {
		covered := lookUp(r.course, ids)
		if i := slices.IndexFunc(covered, r.learner.isOpen); i >= 0 {
			s.Lesson = covered[i]
			end.Next = append(end.Next, s)
		}
	}
	switch exercises[len(exercises)-1].ID {
	case wholeCluster:
		end.Built = "You built a cluster without a library. It starts actors on demand, routes calls to them and evicts the idle ones, " +
			"and it keeps each on one member through joins, crashes and partitions."
		suggest([]string{wallet}, Suggestion{
			Text:    "Your counter starts again from 1 whenever it moves. Wallet repairs that:",
			Command: "go tool workshop watch wallet",
		})
		suggest([]string{kinds, lookup, failover, eviction, dockerLab}, Suggestion{
			Text: "Write kinds, lookup, failover and eviction for the library, and watch your failover in Docker. " +
				`Switch agendas, and then run "make test-chapter4":`,
			Command: "go tool workshop start -agenda cluster-day",
		})
	case dockerLab:
		end.Built = "You built kinds, placement, lookup, failover and eviction. Together they find or start an actor, " +
			"move it when its member fails, and stop it when it is idle."
		suggest([]string{wallet}, Suggestion{
			Text:    "In the lab, the library protects the saved state. In Wallet, you do:",
			Command: "go tool workshop watch wallet",
		})
		suggest([]string{wholeCluster}, Suggestion{
			Text:    "Write a whole member without the library:",
			Command: "go tool workshop watch whole-cluster",
		})
	}

	end.Next = append(end.Next, Suggestion{Text: "Continue with the whole course:", Command: "go tool workshop start -agenda all"})
	return end
}
