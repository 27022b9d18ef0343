package story

import (
	"errors"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/trace"
)

func TestPrint_AnnouncesEachPartOnlyToAProgram(t *testing.T) {
	if os.Getenv("PART_TEST_FAILS") != "" {
		s := Begin(t, "It holds.")
		s.Note("n1", "%s", strings.Repeat("a step that wraps ", 4))
		_ = s.Did("Call", errors.New("refused"))
		s.Fatal(Failure{Happened: "It broke.", Lesson: "Think."})
	}
	output := func(verbose string) string {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v="+verbose)
		child.Env = append(child.Environ(), "PART_TEST_FAILS=1", widthVariable+"=80", trace.DirVariable+"="+trace.Off)
		out, err := child.CombinedOutput()
		require.Error(t, err)
		return string(out)
	}

	announced := regexp.MustCompile("\x16=== ATTR  \\S+ part (.*)\n").ReplaceAllString(output("test2json"), "<$1>")
	assert.Regexp(t, `<text>    It holds.\n<text>    It broke.\n<text><text>    \n<heading> +step +n1\n<step> +1 .*\n.*\n.*wraps\n`+
		`<step> +2 +Call: refused\n<advice>    \n    Think.\n<replay go tool workshop replay -run \S+ 1>    replay: .*\n<read>    read: .*\n<>`, announced)
	assert.NotContains(t, output("true"), " part ")
}
