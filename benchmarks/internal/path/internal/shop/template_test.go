package shop

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"text/template"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// render returns a file of the project that cmd/newservice would create.
func render(t testing.TB, name string) string {
	t.Helper()
	file, err := template.ParseFiles(filepath.Join("../../../../../cmd/newservice/template", name+".tmpl"))
	require.NoError(t, err)
	var text strings.Builder
	require.NoError(t, file.Execute(&text, map[string]string{
		"Module": "github.com/protocluster/workshop/benchmarks/internal/path/internal/gen", "Name": "shop", "Package": "shop",
	}))
	return text.String()
}

func read(t testing.TB, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	require.NoError(t, err)
	return string(text)
}

func TestShop_MatchesTheTemplate(t *testing.T) {
	const fix = "the template in cmd/newservice has changed; copy the change to the benchmarks"
	declarations := func(source string) string {
		_, afterImports, ok := strings.Cut(source, "\n)\n")
		require.True(t, ok, "no imports in:\n%s", source)
		return afterImports
	}
	assert.Equal(t, declarations(render(t, "cart.go")), declarations(read(t, "cart.go")), fix)
	assert.Equal(t, render(t, "pb/cart.proto"), read(t, "../proto/shoppb/cart.proto"), fix)
	main := `defaults := service.WithDefaults("` + strings.Join(defaults, `", "`) + `")` + "\n\t" + `service.Main("shop", kinds, defaults)`
	assert.Contains(t, render(t, "main.go"), main, fix)
}
