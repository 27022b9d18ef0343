package explore

import (
	"fmt"
	"slices"
	"strings"
)

// maxMissing is the number of missing steps that a page lists.
const maxMissing = 3

// missing describes the first messages and external requests of faultless, a run without faults, that
// t lacks. Contents can vary between runs, so a step is missing only if t has too few of its name.
func (t trace) missing(faultless trace) (steps []string) {
	if i := slices.IndexFunc(faultless, func(e event) bool { return e.kind == eventCheck }); i >= 0 {
		faultless = faultless[:i]
	}
	var wanted []int
	for i, e := range faultless {
		if e.isWork() {
			wanted = append(wanted, i)
		}
	}
	done := slices.DeleteFunc(slices.Clone(t), func(e event) bool { return !e.isWork() })
	for _, key := range []func(event) string{func(e event) string { return e.text }, event.name} {
		wanted = slices.DeleteFunc(wanted, func(i int) bool {
			w := faultless[i]
			j := slices.IndexFunc(done, func(e event) bool { return e.identity == w.identity && e.system == w.system && key(e) == key(w) })
			if j >= 0 {
				done = slices.Delete(done, j, j+1)
			}
			return j >= 0
		})
	}
	for _, i := range wanted[:min(len(wanted), maxMissing)] {
		steps = append(steps, unquoteKeys(faultless[i:].describeWork()))
	}
	return steps
}

// isWork reports whether e is the first delivery of a message or of a request to an external system.
func (e event) isWork() bool {
	return (e.kind == eventReceive || e.kind == eventRequest) && !e.lost && !e.again
}

// name returns the method or type of e's message.
func (e event) name() string {
	name, _, _ := strings.Cut(e.text, " ")
	return name
}

// describeWork describes t[0], and the state that its receiver saves before the next message.
func (t trace) describeWork() string {
	first := t[0]
	if first.kind == eventRequest {
		return fmt.Sprintf("%s receives %s", first.system, oneLine(first.text))
	}
	text := fmt.Sprintf("%v receives %s", first.identity, oneLine(first.text))
	for _, e := range t[1:] {
		switch {
		case e.identity != first.identity:
		case e.kind == eventReceive:
			return text
		case e.state != "":
			return text + " and saves " + oneLine(e.state)
		}
	}
	return text
}
