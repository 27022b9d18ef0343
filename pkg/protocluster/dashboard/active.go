package dashboard

import (
	"cmp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// active returns a page of this node's activations, and the one after it.
func (r *Reporter) active(request *dashboardpb.AskRequest) []string {
	kind, prefix, _ := strings.Cut(request.GetAbout(), "/")
	names, size := []string{}, rowLimit(request.GetLimit())+1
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

// rowLimit applies the default and the maximum to a requested number of rows.
func rowLimit(requested uint32) int {
	const defaultRows, maxRows = 20, 1000
	return int(min(cmp.Or(requested, defaultRows), maxRows))
}
