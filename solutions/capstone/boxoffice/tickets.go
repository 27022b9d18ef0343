package boxoffice

import (
	"cmp"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"slices"

	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// showsByCustomer finds the shows at which a customer has bought a seat. It is not part of any stage.
func showsByCustomer() state.Index[house, string] {
	return state.Index[house, string]{Kind: theater.ShowGrainKind, Name: "customer", Keys: func(h *house) (customers []string) {
		for _, s := range h.Seats {
			if s.Status == theater.Status_SOLD {
				customers = append(customers, s.Customer)
			}
		}
		return customers
	}}
}

// IndexTickets adds the index that [Tickets] needs to the result of [Kinds].
func IndexTickets(kinds []cluster.Kind) []cluster.Kind {
	shows := slices.IndexFunc(kinds, func(k cluster.Kind) bool { return k.Name == theater.ShowGrainKind })
	state.WithIndex(showsByCustomer())(&kinds[shows])
	return kinds
}

type ticket struct {
	Show string `json:"show"`
	Seat int32  `json:"seat"`
}

// Tickets serves the tickets of the customer in the query, without activating any show. A page covers 20 shows, and
// its cursor goes in the parameter "after".
func Tickets(store state.Store, w http.ResponseWriter, r *http.Request) {
	customer := r.FormValue("customer")
	page, err := showsByCustomer().Find(r.Context(), store, customer, state.Paging{Limit: 20, After: r.FormValue("after")})
	switch {
	case errors.Is(err, state.ErrInvalidPaging):
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	case err != nil:
		slog.WarnContext(r.Context(), "boxoffice: cannot list tickets", "error", err)
		http.Error(w, "The tickets can't be listed at the moment. Try again shortly.", http.StatusServiceUnavailable)
		return
	}
	tickets := []ticket{}
	for _, show := range page.Items {
		for number, s := range show.State.Seats {
			if s.Status == theater.Status_SOLD && s.Customer == customer {
				tickets = append(tickets, ticket{show.ID.Identity, number})
			}
		}
	}
	slices.SortFunc(tickets, func(a, b ticket) int { return cmp.Or(cmp.Compare(a.Show, b.Show), cmp.Compare(a.Seat, b.Seat)) })
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(struct { // fails only if the client is gone
		Tickets []ticket `json:"tickets"`
		Next    string   `json:"next,omitempty"`
	}{tickets, page.Next})
}
