// TestShop compiles this file together with the code of the guides.
package shop

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
	"github.com/protocluster/workshop/pkg/protocluster/state/sqlite"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func kinds(store state.Store) []cluster.Kind {
	return []cluster.Kind{accountKind(store), userKind(store), orderKind(store, demoCards{}), historyKind(store)}
}

func TestSignUp_RefusesANameThatHasMoney(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0).Cluster
		_, err := bankpb.NewAccountGrainClient(node, "ada").Transfer(t.Context(), &bankpb.TransferRequest{To: "bob", Cents: 300})
		require.NoError(t, err)
		testkit.Advance(2 * time.Second)
		for name, want := range map[string]codes.Code{
			"bob": codes.AlreadyExists, "bob:1": codes.InvalidArgument, "Bob": codes.InvalidArgument, "ada": codes.OK, "eve": codes.OK,
		} {
			_, err := bankpb.NewUserGrainClient(node, name).SignUp(t.Context(), &bankpb.SignUpRequest{Token: strings.Repeat(name, 9)})
			assert.Equal(t, want, status.Code(err), "%s: %v", name, err)
		}
	}, testkit.WithKinds(kinds(memory.New())...))
}

// Money must not go to a name that can't be stored, or that SignUp doesn't check.
func TestPayments_AreRefusedInTheirFirstStep(t *testing.T) {
	cards := new(fakeCards)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		account, order := bankpb.NewAccountGrainClient(c.Node(0).Cluster, "ada"), bankpb.NewOrderGrainClient(c.Node(0).Cluster, "ada:7")
		for _, bad := range []struct {
			name  string
			cents int64
		}{{"", 1}, {"bob\x00", 1}, {"bob\n", 1}, {"bob:1", 1}, {strings.Repeat("b", 1000), 1}, {"bob", 0}, {"bob", math.MaxInt64}} {
			_, err := order.Place(t.Context(), &bankpb.PlaceRequest{Seller: bad.name, Cents: bad.cents})
			assert.Equal(t, codes.InvalidArgument, status.Code(err), "Place(%.20q, %d): %v", bad.name, bad.cents, err)
			_, err = account.Transfer(t.Context(), &bankpb.TransferRequest{To: bad.name, Cents: bad.cents})
			assert.Contains(t, []codes.Code{codes.InvalidArgument, codes.FailedPrecondition}, status.Code(err),
				"Transfer(%.20q, %d): %v", bad.name, bad.cents, err)
		}
		testkit.Advance(2 * time.Second)
		assert.Zero(t, cards.total.Load(), "cents charged")
	}, testkit.WithKinds(cards.kinds(memory.New())...))
}

func TestMigrate_ThreeMembersStartAtOnce(t *testing.T) {
	t.Parallel()
	server := postgrestest.Start(t, "fsync = off")
	// A slow migration makes the members overlap.
	server.Exec(server.URL(), `CREATE FUNCTION slow() RETURNS event_trigger LANGUAGE plpgsql AS
		$$ BEGIN PERFORM pg_sleep(2) WHERE current_query() LIKE 'CREATE TABLE IF NOT EXISTS orders%'; END $$;
		CREATE EVENT TRIGGER slow ON ddl_command_end EXECUTE FUNCTION slow()`)
	var members sync.WaitGroup
	defer members.Wait()
	for name, url := range map[string]string{"directly": server.URL(), "through PgBouncer": server.PgBouncer(t)} {
		for range 3 {
			members.Go(func() {
				store, err := postgres.Open(t.Context(), url)
				if !assert.NoError(t, err, name) {
					return
				}
				defer store.Close()
				assert.NoError(t, migrate(t.Context(), store), name)
				_, err = service.DB(store).Exec("SELECT * FROM orders")
				assert.NoError(t, err, name)
			})
		}
	}
}

func TestMigrate_AllowsARestartAndARollback(t *testing.T) {
	path := filepath.Join(t.TempDir(), "shop.db")
	for _, statement := range []string{
		"INSERT INTO orders VALUES ('ada', '2000', '1', 1)",
		"INSERT INTO goose_db_version (version_id, is_applied) VALUES (2, true)", // as a newer member would
		"SELECT 1",
	} {
		store, err := sqlite.Open(t.Context(), path)
		require.NoError(t, err)
		require.NoError(t, migrate(t.Context(), store))
		_, err = service.DB(store).Exec(statement)
		require.NoError(t, err)
		require.NoError(t, checkRows(t.Context(), service.DB(store)))
		require.NoError(t, store.Close())
	}
}

func TestHistory_IsPagedCountedAndErased(t *testing.T) {
	store := memory.New()
	db := service.DB(store)
	defer db.Close()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		options := append(api(c.Node(0).Cluster, store), historyRoutes(db)...)
		place := func(buyer string, n int) {
			order := bankpb.NewOrderGrainClient(c.Node(0).Cluster, fmt.Sprintf("%s:%02d", buyer, n))
			_, err := order.Place(cluster.ContextWithPrincipal(t.Context(), buyer), &bankpb.PlaceRequest{Seller: "bob", Cents: 1})
			require.NoError(t, err)
		}
		token := strings.Repeat("a", 26)
		_, err := bankpb.NewUserGrainClient(c.Node(0).Cluster, "ada").SignUp(t.Context(), &bankpb.SignUpRequest{Token: token})
		require.NoError(t, err)
		place("eve", 0)
		for n := range 25 { // most are placed at the same instant
			if place("ada", n); n == 2 {
				testkit.Advance(5 * time.Second)
				c.Skip(24 * time.Hour)
			}
		}
		testkit.Advance(10 * time.Second)
		handler, err := gateway.NewHandler(c.Node(0).Cluster, kinds(store), gateway.Limits{}, options...)
		require.NoError(t, err)
		get := func(target string, reply any) {
			r, w := httptest.NewRequest("GET", target, nil), httptest.NewRecorder()
			handler.ServeHTTP(w, r)
			require.Equal(t, http.StatusUnauthorized, w.Code)
			w = httptest.NewRecorder()
			r.Header.Set("Authorization", "Bearer "+token)
			handler.ServeHTTP(w, r)
			require.NoError(t, json.Unmarshal(w.Body.Bytes(), reply), "%s", w.Body)
		}

		var first, second []*bankpb.Row
		get("/history", &first)
		require.Len(t, first, 20)
		get("/history?"+url.Values{"placed": {first[19].GetPlaced()}, "id": {first[19].GetId()}}.Encode(), &second)
		require.Len(t, second, 5)
		for i, row := range append(first, second...) {
			assert.Equal(t, fmt.Sprintf("ada:%02d", 24-i), row.GetId())
		}
		var days []day
		get("/daily", &days)
		assert.Equal(t, []day{{"2000-01-01", 3.0}, {"2000-01-02", 22.0}}, days)

		_, err = bankpb.NewUserGrainClient(c.Node(0).Cluster, "ada").Close(t.Context(), nil)
		require.NoError(t, err)
		testkit.Advance(5 * time.Second)
		place("ada", 25)
		testkit.Advance(5 * time.Second)
		assert.NoError(t, checkRows(t.Context(), db), "only Eve's order should remain")
	}, testkit.WithKinds(kinds(store)...))
}
