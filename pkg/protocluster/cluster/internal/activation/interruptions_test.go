package activation

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
)

func TestInterruptions(t *testing.T) {
	// Each call returns a new view, as a lapse may.
	views := map[rune]func() *roster.View{
		'u': func() *roster.View { return &roster.View{Members: []roster.Member{{ID: "a", Status: roster.Up}}} },
		'l': func() *roster.View { return &roster.View{Members: []roster.Member{{ID: "a", Status: roster.Leaving}}} },
		'b': func() *roster.View { return &roster.View{Members: []roster.Member{{ID: "b", Status: roster.Up}}} },
	}
	// In starts, a letter is the view of an interruption and a period is a success. In want, + is an excuse.
	for name, row := range map[string]struct{ starts, want string }{
		"the same members":         {"uuuuuuu", "+++++--"},
		"a new status":             {"uuuuuullllll", "+++++-+++++-"},
		"another member":           {"uuuuubbbbbb", "++++++++++-"},
		"members that keep moving": {"ululululululululul", "++++++++++++++++--"},
		"a success":                {"uuuuuu.uuuuuu", "+++++-.+++++-"},
		"a success after the most": {"ululululululululu.u", "++++++++++++++++-.+"},
	} {
		t.Run(name, func(t *testing.T) {
			i, id, got := make(interruptions), Identity{Kind: "user", Identity: "ada"}, []byte(row.starts)
			for n, start := range row.starts {
				switch {
				case start == '.':
					i.forget(id)
				case i.excuse(id, views[start]()):
					got[n] = '+'
				default:
					got[n] = '-'
				}
			}
			assert.Equal(t, row.want, string(got))
		})
	}
}

func TestInterruptions_AreBounded(t *testing.T) {
	i := make(interruptions)
	for n := range maxStartFailures + 1 {
		assert.True(t, i.excuse(Identity{Kind: "user", Identity: strconv.Itoa(n)}, new(roster.View)))
	}
	assert.LessOrEqual(t, len(i), maxStartFailures)
}
