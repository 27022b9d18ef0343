package protocluster_test

import (
	"go/doc/comment"
	"os"
	"regexp"
	"strings"
	"testing"
)

// The compiler doesn't read the package page, so its code must be that of the example.
func TestPackagePage_ShowsTheExample(t *testing.T) {
	squeeze := func(s string) string { return strings.Join(strings.Fields(s), " ") }
	var tested string
	for _, name := range []string{"example_test.go", "internal/testrig/example/proto/billing.proto", "../../README.md"} {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(name, ".md") { // only for func main, which tools/docs compiles there
			text = regexp.MustCompile(`(?m)^func main.*`).Find(text)
		}
		tested += squeeze(string(text)) + " "
	}
	isCode := regexp.MustCompile(`^(// |func |service |message |client := )`)
	checked := 0
	for _, block := range new(comment.Parser).Parse(parse(t, "doc.go", nil).Doc.Text()).Content {
		code, ok := block.(*comment.Code)
		if !ok {
			continue
		}
		for declaration := range strings.SplitSeq(code.Text, "\n\n") {
			if !isCode.MatchString(declaration) {
				continue
			}
			if checked++; !strings.Contains(tested, squeeze(declaration)) {
				t.Errorf("doc.go has code that the example lacks:\n%s", declaration)
			}
		}
	}
	if checked == 0 {
		t.Error("doc.go has no code")
	}
}
