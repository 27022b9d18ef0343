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
type found struct {
	Identity string   `json:"identity"`
	Dot      uint64   `json:"dot"` // ID of its dot, if it is sampled
	Answer   string   `json:"answer"`
	Where    string   `json:"where,omitempty"` // address of its host
	Stays    []stay   `json:"stays"`           // newest first
	Unasked  []string `json:"unasked"`         // names of the members that did not respond
}

// An httpError is an error response.
type refusal struct {
	status int
	text   string
}

// search looks up an identity on all responding members.
func (p *Page) search(r *http.Request, q string) (*found, *refusal) {
	id, err := cluster.ParseIdentity(q)
	switch {
	case len(q) > mostQuery:
		return nil, &refusal{http.StatusBadRequest, fmt.Sprintf("the query is too long; use at most %d bytes", mostQuery)}
	case err != nil:
		return nil, &refusal{http.StatusBadRequest, fmt.Sprintf("invalid identity %q; use the form kind/identity, such as user/123", q)}
	}
	select {
	case p.searches <- struct{}{}:
		defer func() { <-p.searches }()
	default:
		return nil, &refusal{http.StatusTooManyRequests, "too many searches in progress; try again shortly"}
	}
	now, _ := p.now.Load()
	ctx, cancel := context.WithTimeout(r.Context(), patience)
	defer cancel()
	said, unasked := now.find(ctx, id)
	return newFound(id, p.dossiers.add(id, said, now), unasked), nil
}

func newFound(id cluster.Identity, stays []stay, unasked []string) *found {
	f := &found{
		Identity: shorten(id.String()), Dot: journal.Hash(id) >> (64 - exactBits),
		Stays: append([]stay{}, stays...), Unasked: unasked,
	}
	f.conclude()
	return f
}

// find queries all responding members concurrently.
func (s *snapshot) find(ctx context.Context, id cluster.Identity) (said []stay, unasked []string) {
	request := &dashboardpb.FindRequest{Kind: id.Kind, Identity: []byte(id.Identity)}
	unasked = []string{}
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, l := range s.links {
		m, is := s.member(l.address)
		if !is || !m.Answers {
			if is {
				unasked = append(unasked, m.Name)
			}
			continue
		}
		asking.Go(func() {
			reply, err := l.find(ctx, request)
			now := time.Now()
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				unasked = append(unasked, m.Name)
				return
			}
			said = append(said, stay{Address: m.Address, system: reply.GetSystem()})
			for _, a := range reply.GetActivations() {
				said = append(said, newStay(m, reply.GetSystem(), a, now))
			}
		})
	}
	asking.Wait()
	slices.SortFunc(unasked, compareNames)
	return said, unasked
}

// summarize sets Where and the one-sentence Answer.
func (f *found) conclude() {
	var here []stay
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
