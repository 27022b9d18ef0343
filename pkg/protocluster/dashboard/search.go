package dashboard

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/journal"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// searchResult holds everything known about one identity.
type searchResult struct {
	Identity string           `json:"identity"`
	Dot      uint64           `json:"dot"` // ID of its dot, if it is sampled
	Answer   string           `json:"answer"`
	Where    string           `json:"where,omitempty"` // address of its host
	Stays    []activationInfo `json:"stays"`           // newest first
	Unasked  []string         `json:"unasked"`         // names of the members that did not respond
}

// An httpError is an error response.
type httpError struct {
	status int
	text   string
}

// search looks up an identity on all responding members.
func (p *Page) search(r *http.Request, q string) (*searchResult, *httpError) {
	id, err := cluster.ParseIdentity(q)
	switch {
	case len(q) > maxQueryBytes:
		return nil, &httpError{http.StatusBadRequest, fmt.Sprintf("the query is too long; use at most %d bytes", maxQueryBytes)}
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
	reported, unasked := now.find(ctx, id)
	return newSearchResult(id, p.searchCache.add(id, reported, now), unasked), nil
}

func newSearchResult(id cluster.Identity, activations []activationInfo, unasked []string) *searchResult {
	f := &searchResult{
		Identity: shorten(id.String()), Dot: journal.Hash(id) >> (64 - exactBits),
		Stays: append([]activationInfo{}, activations...), Unasked: unasked,
	}
	f.summarize()
	return f
}

// find queries all responding members concurrently.
func (s *snapshot) find(ctx context.Context, id cluster.Identity) (reported []activationInfo, unasked []string) {
	request := &dashboardpb.FindRequest{Kind: id.Kind, Identity: []byte(id.Identity)}
	unasked = []string{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, l := range s.links {
		m, is := s.member(l.address)
		if !is || !m.Answers {
			if is {
				unasked = append(unasked, m.Name)
			}
			continue
		}
		wg.Go(func() {
			reply, err := l.find(ctx, request)
			now := time.Now()
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				unasked = append(unasked, m.Name)
				return
			}
			reported = append(reported, activationInfo{Address: m.Address, system: reply.GetSystem()})
			for _, a := range reply.GetActivations() {
				reported = append(reported, newActivationInfo(m, reply.GetSystem(), a, now))
			}
		})
	}
	wg.Wait()
	slices.SortFunc(unasked, compareNames)
	return reported, unasked
}

// summarize sets Where and the one-sentence Answer.
func (f *searchResult) summarize() {
	var here []activationInfo
	for _, s := range f.Stays {
		if s.Lives && s.Seen {
			here = append(here, s)
		}
	}
	switch {
	case len(here) == 1:
		f.Where = here[0].Address
		f.Answer = fmt.Sprintf("%s is on %s", f.Identity, here[0].Name)
	case len(here) > 1:
		f.Where = here[0].Address
		f.Answer = fmt.Sprintf("%s is active on %d members; the newest activation is on %s", f.Identity, len(here), here[0].Name)
	case len(f.Stays) > 0 && (f.Stays[0].Lives || f.Stays[0].lost):
		f.Answer = fmt.Sprintf("%s was on %s, which is no longer responding", f.Identity, f.Stays[0].Name)
	case len(f.Unasked) > 0:
		f.Answer = fmt.Sprintf("%s is not active on any responding member", f.Identity)
	default:
		f.Answer = fmt.Sprintf("%s is not active; the next message will activate it", f.Identity)
	}
}
