package report_test

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

func TestPrintLabLine(t *testing.T) {
	var out strings.Builder
	term := terminal.New(strings.NewReader(""), &out, io.Discard)
	report.PrintLabLine(term, 0, labproc.Warned, "first\nsecond")
	report.PrintLabLine(term, 0, labproc.Pending, "soon")
	report.PrintLabLine(term, 1, labproc.Unjudged, "nested")
	assert.Equal(t, "  warn  first\n        second\n  wait  soon\n        ?     nested\n", out.String())
}
