package reporter

import (
	"cmp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// Active returns a page of the names of this node's activations, and the name after it.
func (r *Reporter) Active(request *dashboardpb.AskRequest) []string {
	kind, prefix, _ := strings.Cut(request.GetArgument(), "/")
	names, size := []string{}, RowLimit(request.GetLimit())+1
	for _, id := range r.journal.Active() {
		name := id.Identity
		if id.Kind != kind || !strings.HasPrefix(name, prefix) || name <= request.GetAfter() || len(names) == size && name > names[size-1] {
			continue
		}
		i, _ := slices.BinarySearch(names, name)
		names = slices.Insert(names, i, name)[:min(len(names)+1, size)]
	}
	return names
}

// RowLimit applies the default and the maximum to a requested number of rows.
func RowLimit(requested uint32) int {
	const defaultRows, maxRows = 20, 1000
	return int(min(cmp.Or(requested, defaultRows), maxRows))
}
