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
The project template on PostgreSQL, called over HTTP with JSON, a token and an idempotency key, compared with a
` + "`net/http`" + ` and pgx handler that has the same duties:

| Requests per second, with 64 callers and one member | This library | Plain SQL |
|---|--:|--:|
| Change one of 1,000 active grains | {{template "path" "path/change"}} |
| Read an active grain | {{template "path" "path/read"}} |
| Change the grains of 25,000 users, some much busier than others | {{template "path" "path/users"}} |
| The same, with three members on the same cores | {{template "path" "path/users-3"}} |
| Change an active grain, with 1 caller | {{template "path" "path/1-caller"}} |
| Make a small change to a state of 50 kB | {{template "path" "path/large"}} |
| The same, with a ` + "`state.Map`" + ` | {{template "path" "path/map-50kB"}} |

Each request [costs more](docs/choosing.md#a-plain-sql-transaction) on several members, so plain SQL is faster on the same cores,
or about as fast if each member has many callers.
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
