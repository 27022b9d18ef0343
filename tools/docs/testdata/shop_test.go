// TestShop compiles this file together with the code of the guides.
package shop

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func kinds(store state.Store) []cluster.Kind {
	return []cluster.Kind{accountKind(store), userKind(store), orderKind(store, demoCards{})}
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
