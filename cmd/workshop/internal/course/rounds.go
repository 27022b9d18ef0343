package course

import (
	"fmt"
	"path"
	"strings"
)

// RoundsPage returns the path of the page that has a solution to each of e's rounds. Few exercises have one.
func (e *Exercise) RoundsPage() string { return path.Join(e.SolutionDir(), "ROUNDS.md") }

// An Edit turns one file of the solution to a round, or of the stub, into that of the next round.
type Edit struct{ File, Patch string }

// Rounds returns the edit for each round on that page, or nil if there is no such page.
func (e *Exercise) Rounds() ([]Edit, error) {
	page, err := e.readPage(e.RoundsPage())
	var edits []Edit
	for i, m := range patchBlock.FindAllStringSubmatch(page, -1) {
		file, ok := strings.CutPrefix(m[1], fmt.Sprintf("round-%d/", i+1))
		if !ok {
			return nil, fmt.Errorf("%s has the patch %s, want round-%d/FILE; give each round one, in order", e.RoundsPage(), m[1], i+1)
		}
		edits = append(edits, Edit{File: file, Patch: m[2]})
	}
	return edits, err
}

// RoundOf returns the round of a test such as TestRound4_JoinsLoseNoCall, or 0. The name may lack its "Test".
func RoundOf(test string) (round int) {
	_, _ = fmt.Sscanf(strings.TrimPrefix(test, "Test"), "Round%1d", &round)
	return round
}
