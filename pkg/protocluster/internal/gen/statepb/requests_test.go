package statepb_test

import (
	"encoding/hex"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
)

// The expected bytes are those that v0.17.0 sends.
func TestConstructors_KeepTheWireFormat(t *testing.T) {
	for name, c := range map[string]struct {
		message proto.Message
		want    string
	}{
		"notification":             {statepb.NewNotification(), ""},
		"notification of a sender": {statepb.NewNotification(&statepb.Sender{Kind: "k", Identity: "i"}), "22060a016b120169"},
		"piggyback":                {statepb.NewPiggybackNotification(&statepb.Piggyback{Id: "c"}), "1a03120163"},
		"offer":                    {statepb.NewOffer("c", "m", time.UnixMilli(5), time.Time{}), "0a016310054a016d"},
		"offer after a pause":      {statepb.NewOffer("c", "m", time.UnixMilli(5), time.UnixMilli(7)), "0a0163100530074a016d"},
		"attempts":                 {statepb.NewAttemptsRequest(), ""},
		"groups":                   {statepb.NewGroupsRequest(&statepb.Groups{Method: "m"}), "1a030a016d"},
		"permits":                  {statepb.NewPermitUpdate(&statepb.Places{Claims: []*statepb.Places_Claim{{Offered: true}}}), "0a043a021801"},
		"queued":                   {statepb.NewQueuedReport(&statepb.Queued{Method: "m"}), "12030a016d"},
	} {
		got, err := proto.Marshal(c.message)
		require.NoError(t, err, name)
		assert.Equal(t, c.want, hex.EncodeToString(got), name)
	}
}
