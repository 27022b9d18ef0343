package gateway_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/doorpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

type visitors struct{ ByName state.Map[string, int] }

// A listingDoor adds a key to a state.Map at each knock.
type listingDoor struct {
	door

	key string
}

func (d listingDoor) Knock(ctx grain.Context, _ *text) (*text, error) {
	state.Of[visitors](ctx).ByName.Set(d.key, new(1))
	return new(text), nil
}

func TestRefusedMapKey_TellsTheCallerTheLimit(t *testing.T) {
	for _, key := range []string{strings.Repeat("名", 340), "\x00", "\xff"} {
		newDoor := func() doorpb.DoorGrain { return listingDoor{key: key} }
		kind := doorpb.NewDoorKind(newDoor, state.Durable(memory.New(), state.Type[visitors]{}))
		testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
			for _, node := range []*testkit.Node{c.Node(0), c.AddClient()} {
				code, message := failHTTP(t, c, node.Cluster, "/door.Door/Knock")("front")
				assert.Equal(t, "failed_precondition", code)
				assert.Contains(t, message, "1,000 bytes")
			}
		}, testkit.WithKinds(kind))
	}
}
