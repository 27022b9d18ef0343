package docs

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/token"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestShop builds the service of the manual's path from the code that its guides show. It runs the
// tests of the testing guide, and those in testdata/shop_test.go.
func TestShop(t *testing.T) {
	if testing.Short() {
		t.Skip("builds and tests a generated project")
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	// The generated code is internal, so an overlay puts the service where it can import that.
	const dir = "pkg/protocluster/cluster/grain/internal"
	files, temp := shopFiles(t, root), t.TempDir()
	overlay := map[string]string{}
	for i, source := range files {
		name := fmt.Sprintf("shop%d_test.go", i)
		overlay[filepath.Join(root, dir, name)] = filepath.Join(temp, name)
		writeFile(t, filepath.Join(temp, name), source)
	}
	const migration = "1_orders.sql"
	overlay[filepath.Join(root, dir, "migrations", migration)] = filepath.Join(temp, migration)
	for _, f := range parse("tables.md", string(readFile(t, filepath.Join(root, "docs/guides/tables.md")))).fences {
		if strings.HasPrefix(f.text, "-- +goose") {
			writeFile(t, filepath.Join(temp, migration), []byte(f.text))
		}
	}
	moduleFlags, err := extendModule(root, temp)
	if err != nil {
		t.Fatal(err)
	}
	encoded, err := json.Marshal(map[string]any{"Replace": overlay})
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(temp, "overlay.json"), encoded)
	cmd := exec.CommandContext(t.Context(), "go", slices.Concat([]string{"test"}, buildFlags(), moduleFlags,
		[]string{"-vet=off", "-overlay", filepath.Join(temp, "overlay.json"), "./" + dir})...)
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("go test: %v\n%s", err, out)
	}
}

// shopFiles returns the Go files of the service and its tests.
func shopFiles(t *testing.T, root string) [][]byte {
	t.Helper()
	c := &checker{root: root, fset: token.NewFileSet()}
	if err := c.listPackages(t.Context()); err != nil {
		t.Fatal(err)
	}
	var blocks []*ast.File
	var texts []string
	for _, guide := range []string{"grains.md", "users.md", "sagas.md", "testing.md", "tables.md"} {
		name := path.Join("docs/guides", guide)
		for _, f := range parse(name, withTables(t, guide, string(readFile(t, filepath.Join(root, name))))).fences {
			if f.language != "go" || f.hidden { // hidden blocks stand in for the code of other guides
				continue
			}
			block, err := c.parse("package shop\n" + f.text)
			if err != nil {
				t.Fatalf("%s:%d: %v", name, f.line, err)
			}
			blocks, texts = append(blocks, block), append(texts, f.text)
		}
	}
	files := [][]byte{readFile(t, "testdata/shop_test.go")}
	for i, block := range blocks {
		shown := len(block.Imports)
		c.addImports(block, declarations(blocks))
		source := []byte("package shop\n")
		for _, omitted := range block.Imports[shown:] {
			source = fmt.Appendln(source, "import", omitted.Path.Value)
		}
		files = append(files, append(source, texts[i]...))
	}
	return files
}

// withTables returns the text of an earlier guide after the edits that tables.md asks the reader to make.
func withTables(t *testing.T, guide, text string) string {
	t.Helper()
	for _, edit := range []struct{ guide, after, insert string }{
		{"sagas.md", `p.Status, p.Receipt = "paid", receipt`, "; if err := record(ctx, p); err != nil { return nil, err }"},
		{"users.md", ".TokenHash = \"\"\n\treturn nil, ", "bankpb.NewHistoryGrainClient(ctx.Cluster(), ctx.Identity().Identity).PostForget(ctx, nil) // "},
		{"testing.md", "orderKind(store, f)", ", historyKind(store)"},
		{"testing.md", "var cards *fakeCards", "; var db *sql.DB"},
		{"testing.md", "cards = new(fakeCards)", "; db = service.DB(store)"},
		{"testing.md", "Check: func(ctx context.Context, c *cluster.Cluster) error {", "if err := checkRows(ctx, db); err != nil { return err }"},
	} {
		if edit.guide != guide {
			continue
		}
		if strings.Count(text, edit.after) != 1 {
			t.Fatalf("%s must contain %q once, because tables.md extends it", guide, edit.after)
		}
		text = strings.Replace(text, edit.after, edit.after+edit.insert, 1)
	}
	return text
}

func readFile(t *testing.T, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func writeFile(t *testing.T, name string, data []byte) {
	t.Helper()
	if err := os.WriteFile(name, data, 0o600); err != nil {
		t.Fatal(err)
	}
}
