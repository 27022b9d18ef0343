package boxoffice_test

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
	"github.com/protocluster/workshop/solutions/capstone/boxoffice"
)

func TestTickets_ListsOnlyTheCustomersSoldSeats(t *testing.T) {
	env := theater.Env{Store: memory.New(), Payments: payments.At(""), HoldFor: time.Hour}
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		for _, o := range []struct {
			show, customer, card string
			seat                 int32
		}{{"tosca", "ann", "4242", 9}, {"hamlet", "ann", "4242", 7}, {"hamlet", "bob", "4242", 8}, {"carmen", "ann", "", 1}} {
			show, order := theater.NewShowGrainClient(c.Node(0).Cluster, o.show), &theater.Order{Customer: o.customer, Seat: o.seat, Card: o.card}
			_, err := show.Book(t.Context(), order)
			if err == nil && o.card != "" {
				_, err = show.Buy(t.Context(), order)
			}
			require.NoError(t, err)
		}
		testkit.Advance(time.Minute)
		get := func(query string) *httptest.ResponseRecorder {
			w := httptest.NewRecorder()
			boxoffice.Tickets(env.Store, w, httptest.NewRequest(http.MethodGet, "/tickets?"+query, nil))
			return w
		}
		assert.JSONEq(t, `{"tickets": [{"show": "hamlet", "seat": 7}, {"show": "tosca", "seat": 9}]}`, get("customer=ann").Body.String())
		assert.JSONEq(t, `{"tickets": []}`, get("customer=eve").Body.String())
		assert.Equal(t, http.StatusBadRequest, get("customer=ann&after=x").Code)
	}, testkit.WithKinds(boxoffice.IndexTickets(boxoffice.Kinds(env))...))
}
