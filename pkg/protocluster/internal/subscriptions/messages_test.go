package subscriptions_test

import (
	"encoding/hex"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
)

// The expected bytes are those that v0.17.0 sends.
func TestConstructors_KeepTheWireFormat(t *testing.T) {
	for name, c := range map[string]struct {
		message proto.Message
		want    string
	}{
		"renewal": {subscriptions.NewRenewal("n", 2, []*clusterpb.Subscriber{{Address: "a"}}), "0a016e10021a030a0161"},
		"change":  {subscriptions.NewChange(&clusterpb.IdentityChange{Stored: true}), "2a022001"},
		"check":   {subscriptions.NewListCheck(0), "310000000000000000"},
		"handoff": {subscriptions.NewHandoff(&clusterpb.TopicHandover{}), "2200"},
		"ack":     {subscriptions.NewAck(), ""},
	} {
		got, err := proto.Marshal(c.message)
		require.NoError(t, err, name)
		assert.Equal(t, c.want, hex.EncodeToString(got), name)
	}
}
