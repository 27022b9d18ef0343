package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLuckNotice_EndsEveryCommand(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	l := workshop(t)
	const tests = "exercises_test/chapter9/01_one/one_test.go"
	l.replace(tests, `"testing"`, `"math/rand/v2"; "testing"`)
	l.replace(tests, "s := story.Begin(t,", "story.Seeds(t, 1,")
	l.replace(tests, `terms.")`, `terms.", func(_ *testing.T, s *story.Story, _ *rand.Rand) {`)
	l.replace(tests, "\t}\n}", "\t}})\n}")
	l.run(0, "", "author", "stubs", "-compatible", "one")
	l.solve()
	l.replace(one, "n < 0", `n < 0 && os.Getenv("UNLUCKY") == ""`)
	l.replace(one, `"errors"`, `("errors"; "os")`)
	t.Setenv("UNLUCKY", "1")
	l.run(1, "", "test", "one").Excludes("still counts")
	t.Setenv("UNLUCKY", "")
	for _, command := range []string{"test chapter9", "test one", "test -run Do one", "replay 1 one", "trace -open=false -seed 1 one"} {
		var out strings.Builder
		run(t.Context(), strings.Fields(command), strings.NewReader(""), &out, &out)
		assert.Equal(t, 1, strings.Count(out.String(), `One failed "Do: rejects negative" earlier`), "%s:\n%s", command, &out)
	}
}
