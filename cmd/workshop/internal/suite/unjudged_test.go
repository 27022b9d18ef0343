package suite

import (
	"slices"
	"testing"
)

func TestUnjudged(t *testing.T) {
	output := func(text string) []string {
		return []string{`01_one "Action":"output","Test":"TestA","Output":"` + text + `\n"`}
	}
	stalled := []string{`01_one "Action":"attr","Test":"TestA","Key":"unjudged","Value":"it stalled"`, `01_one "Action":"fail","Test":"TestA"`}
	for name, test := range map[string]struct {
		events []string
		want   bool
	}{
		"wall-clock timeout":                  {output("panic: test timed out after 10m20s"), true},
		"killed":                              {output("signal: killed"), true},
		"may not run":                         {[]string{`01_one "Action":"output","Output":"fork/exec /tmp/go-build1/b001/one.test: permission denied\n"`}, true},
		"prints such an error":                {output("fork/exec /tmp/one.test: permission denied"), false},
		"hung":                                {output("panic: test hung: blocked for 20s"), false},
		"stalled":                             {stalled, true},
		"stalled, but another test does fail": {append(slices.Clone(stalled), `01_one "Action":"fail","Test":"TestB"`), false},
	} {
		r := read(t, append(test.events, `01_one "Action":"fail"`)...)[0]
		if err := r.Unjudged(); (err != nil) != test.want || r.Solved() {
			t.Errorf("%s: Unjudged = %v, Solved = %v", name, err, r.Solved())
		}
	}
}
