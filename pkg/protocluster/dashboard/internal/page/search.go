package page

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
)

// maxSearchResults is the number of identities whose search results are kept.
const maxSearchResults = 64

// An httpError is an error response.
type httpError struct {
	status int
	text   string
}

// search looks up an identity on all responding members.
func (p *Page) search(r *http.Request, q string) (*survey.SearchResult, *httpError) {
	id, err := cluster.ParseIdentity(q)
	switch {
	case len(q) > display.MaxQueryBytes:
		return nil, &httpError{http.StatusBadRequest, fmt.Sprintf("the query is too long; use at most %d bytes", display.MaxQueryBytes)}
	case err != nil:
		return nil, &httpError{http.StatusBadRequest, fmt.Sprintf("invalid identity %q; use the form kind/identity, such as user/123", q)}
	}
	select {
	case p.searches <- struct{}{}:
		defer func() { <-p.searches }()
	default:
		return nil, &httpError{http.StatusTooManyRequests, "too many searches in progress; try again shortly"}
	}
	now, _ := p.now.Load()
	ctx, cancel := context.WithTimeout(r.Context(), pollTimeout)
	defer cancel()
	seen := now.Find(ctx, id)
	if seen.Failure != nil && p.authorizeConsole(r) != nil {
		seen.Failure.HideErrors() // they may quote the state
	}
	return survey.NewSearchResult(p.reporter, id, p.searchCache.add(id, seen, &now.Snapshot), seen), nil
}

// searchCache keeps the results of recent searches, so that an identity's history
// survives the members that reported it.
type searchCache struct {
	mu  sync.Mutex
	all []*survey.History // least recently used first
}

// add merges newly reported activations into the history of id and returns the whole
// history, newest first.
func (d *searchCache) add(id cluster.Identity, seen *survey.IdentityReport, now *survey.Snapshot) []survey.Activation {
	d.mu.Lock()
	defer d.mu.Unlock()
	i := slices.IndexFunc(d.all, func(f *survey.History) bool { return f.ID == id })
	file := &survey.History{ID: id}
	if i >= 0 {
		file = d.all[i]
		d.all = slices.Delete(d.all, i, i+1)
	}
	d.all = append(d.all, file)
	if len(d.all) > maxSearchResults {
		d.all = slices.Delete(d.all, 0, 1)
	}
	return file.Add(seen, now)
}
