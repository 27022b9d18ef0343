package report

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
)

// summary is the generated part of the project's README. Each figure names a workload of [leads] and a contender.
const summary = `
{{- define "path"}}{{median . "protocluster" | rate}} | {{median . "net/http + pgx" | rate}}{{end}}
{{- $remote := "cluster/request/remote/64"}}
| Changes per second, over HTTP on PostgreSQL | This library | Plain SQL |
|---|--:|--:|
| 1,000 active grains, 64 callers | {{template "path" "path/change"}} |
| An active grain, 1 caller | {{template "path" "path/1-caller"}} |
| 25,000 users, 64 callers, three members | {{template "path" "path/users-3"}} |

Without a database, 64 callers make {{median $remote "protocluster" | rate}} requests per second to virtual actors in another process, and
{{median $remote "protoactor-go" | rate}} with protoactor-go.

`

// Summary returns the text that belongs between [Begin] and [End] in the project's README. It returns an error if
// results lack one of its figures.
func Summary(results []bench.Result) (string, error) {
	found := leadResults(results)
	median := func(workload, contender string) (float64, error) {
		if i := slices.IndexFunc(found, func(r leadResult) bool { return r.Workload.Name == workload }); i >= 0 {
			if s, ok := found[i].Score(contender); ok && len(s.Samples) > 0 {
				return s.Median(found[i].metric), nil
			}
		}
		return 0, missing(workload, contender)
	}
	t, err := template.New("summary").Funcs(template.FuncMap{"median": median, "rate": roundedRate}).Parse(summary)
	if err != nil {
		return "", err
	}
	var text strings.Builder
	err = t.Execute(&text, nil)
	return text.String(), err
}

func missing(workload, contender string) error {
	return fmt.Errorf("report: %s has no result for %s; measure it with make bench", workload, contender)
}

// roundedRate formats v for prose, as in "895", "12,700", "6.0 million" or "21 million".
func roundedRate(v float64) string {
	switch millions := v / 1e6; {
	case millions >= 9.95:
		return fmt.Sprintf("%.0f million", millions)
	case millions >= 1:
		return fmt.Sprintf("%.1f million", millions)
	}
	return significant(v, 3)
}

// significant formats v with the given number of significant digits.
func significant(v float64, digits int) string {
	rounded, _ := strconv.ParseFloat(fmt.Sprintf("%.*g", digits, v), 64) // parses any formatted number
	return grouped(strconv.FormatFloat(rounded, 'f', -1, 64))
}
