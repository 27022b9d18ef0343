package patch_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/patch"
	"github.com/protocluster/workshop/internal/soak"
)

// lines turns "a b" into two lines.
func lines(words string) string { return strings.ReplaceAll(words, " ", "\n") + "\n" }

func TestMake_WritesUnifiedDiff(t *testing.T) {
	const before = "func F() {\n\ta()\n\tb()\n\n\tc()\n\td()\n}\n"
	got := patch.Make("f.go", before, strings.Replace(before, "d()", "e()", 1))
	assert.Equal(t, "--- a/f.go\n+++ b/f.go\n@@ -3,5 +3,5 @@ func F()\n \tb()\n\n \tc()\n-\td()\n+\te()\n }\n", got)
	assert.Empty(t, patch.Make("f.go", before, before))
}

// With so few distinct lines, many hunks need extra context to be unique.
func TestApply_ReversesMake(t *testing.T) {
	r := soak.Rand(t)
	line := func() string { return []string{"a\n", "a\n", "a\n", "\n", "--- b\n"}[r.IntN(5)] }
	for range 500 {
		var before, after strings.Builder
		for range 40 {
			shared := line()
			if r.IntN(20) > 0 {
				before.WriteString(shared)
			}
			if r.IntN(20) > 0 {
				after.WriteString(shared)
			}
		}
		after.WriteString("end\n")
		diff := patch.Make("f", before.String(), after.String())
		got, err := patch.Apply(before.String(), diff)
		require.NoError(t, err, diff)
		require.Equal(t, after.String(), got, diff)
	}
}

func TestApply_ToEditedText(t *testing.T) {
	diff := patch.Make("f", lines("a b c d e f g"), lines("a b c D e f g"))
	for _, row := range []struct{ name, text, patch, want, err string }{
		{name: "lines added elsewhere", text: "x y a b c d e f g z", patch: diff, want: "x y a b c D e f g z"},
		{name: "outer context changed", text: "a x c d e y g", patch: diff, want: "a x c D e y g"},
		{name: "spacing changed", text: "a b \tc \td e f g", patch: diff, want: "a b \tc D e f g"},
		{name: "CRLF", text: "a b c d e f g", patch: strings.ReplaceAll(diff, "\n", "\r\n"), want: "a b c D e f g"},
		{name: "adjacent line changed", text: "a b x d e f g", patch: diff, err: "line 3 of the patch matches 0 places"},
		{name: "removed line changed", text: "a b c x e f g", patch: diff, err: "line 3 of the patch matches 0 places"},
		{name: "ambiguous", text: "c d e c d e", patch: diff, err: "line 3 of the patch matches 2 places"},
		{name: "out of order", text: "a b", patch: "@@\n-b\n@@\n-a\n", err: "line 3 of the patch does not come after"},
		{name: "missing prefix", text: "a", patch: "@@\na\n", err: "line 2 of the patch must start with"},
		{name: "empty patch", text: "a", err: "no hunks"},
	} {
		t.Run(row.name, func(t *testing.T) {
			got, err := patch.Apply(lines(row.text), row.patch)
			if row.err != "" {
				require.ErrorContains(t, err, row.err)
				return
			}
			require.NoError(t, err)
			assert.Equal(t, lines(row.want), got)
		})
	}
}
