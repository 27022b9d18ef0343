package stub_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/stub"
)

const (
	given = `package x

// T counts.
type T struct {
	n int
	// Add your fields here.
}

func limit() int { return 7 }

// Add adds n.
func (t *T) Add(n int) error {
	t.n += n
	return todo.Error("9.1")

	log("added")
}
`
	solved = `package x

import "errors"

// T counts.
type T struct {
	n     int
	calls int
}

func limit() int { return 7 }

var errFull = errors.New("full")

// Add adds n.
func (t *T) Add(n int) error {
	t.n += n
	t.calls++

	log("added")
}
`
)

func compare(t *testing.T, solution string) ([]stub.Line, []string) {
	t.Helper()
	written, problems, err := stub.Compare(map[string][]byte{"x.go": []byte(given)}, map[string][]byte{"x.go": []byte(solution)})
	require.NoError(t, err)
	return written, problems
}

func TestCompare_FindsLearnersLines(t *testing.T) {
	written, problems := compare(t, solved)
	assert.Empty(t, problems)
	assert.Equal(t, []stub.Line{
		{File: "x.go", Number: 8, Text: "calls int"},
		{File: "x.go", Number: 18, Text: "t.calls++"},
		{File: "x.go", Number: 13, Text: `var errFull = errors.New("full")`},
	}, written)
}

func TestCompare_ReportsDrift(t *testing.T) {
	for _, row := range []struct{ name, from, to, want string }{
		{"doc comment", "Add adds n", "Add adds", "x.go:11: T.Add differs"},
		{"signature", "Add(n int)", "Add(n uint)", "x.go:12: T.Add differs"},
		{"provided field", "n     int", "n     uint", "x.go:5: T differs"},
		{"provided function", "return 7", "return 8", "x.go:9: limit differs"},
		{"missing declaration", "func limit() int { return 7 }", "", "x.go:9: limit differs"},
		{"code before the placeholder", "t.n += n", "t.n -= n", "x.go:13: T.Add differs"},
		{"code after the placeholder", `"added"`, `"done"`, "x.go:16: T.Add differs"},
	} {
		t.Run(row.name, func(t *testing.T) {
			_, problems := compare(t, strings.Replace(solved, row.from, row.to, 1))
			require.Len(t, problems, 1)
			assert.Contains(t, problems[0], row.want)
		})
	}
}
