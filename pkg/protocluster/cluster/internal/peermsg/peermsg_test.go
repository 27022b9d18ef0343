package peermsg_test

import (
	"encoding/hex"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/peermsg"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// The names and bytes are those that v0.17.0 sends.
func TestRequests_KeepTheirEncoding(t *testing.T) {
	const query, release = "protocluster.cluster.ContractRequest", "protocluster.cluster.ReleaseRequest"
	view := sealedview.Stamp{Epoch: 7, Seal: "s"}
	other := &clusterpb.Neighbour{Id: "n", Address: "h:1"}
	others := []*clusterpb.Neighbour{other}
	for _, row := range []struct {
		request     proto.Message
		name, bytes string
	}{
		{peermsg.GetSchemas([]string{"a", "b"}), query, "0a01610a0162"},
		{peermsg.GetServableKinds(), query, "1001"},
		{peermsg.GetViewAfter(7), query, "1807"},
		{peermsg.GetTime(), query, "2001"},
		{peermsg.OpenSession(), query, "2801"},
		{peermsg.GetFinalAcks(7), query, "3007"},
		{peermsg.ReleaseStrict("g", view), release, "0a016710071a0173"},
		{peermsg.RelayStrict("g", view, other), release, "0a016710071a017332080a016e1203683a31"},
		{peermsg.DeferredList(view, []string{"g"}), release, "10071a0173420167"},
		{peermsg.ReleaseEventual("g", "m", false), release, "0a016722016d"},
		{peermsg.ReleaseEventual("g", "m", true), release, "0a016722016d2801"},
		{peermsg.ReleaseAllEventual("m"), release, "22016d"},
		{peermsg.RelayEventual(peermsg.ReleaseEventual("g", "m", true), others), release, "0a016722016d32080a016e1203683a31"},

		// These requests are newer than v0.17.0.
		{peermsg.GetWait("g"), query, "3a0167"},
		{peermsg.GetStoreIDs(""), query, "5001"},
		{peermsg.GetStoreIDs("m"), query, "50015a016d"},
		{peermsg.GetCheckedStoreIDs("m"), query, "50015a016d6001"},
	} {
		data, err := proto.Marshal(row.request)
		if err != nil {
			t.Fatal(err)
		}
		name, bytes := string(proto.MessageName(row.request)), hex.EncodeToString(data)
		if name != row.name || bytes != row.bytes {
			t.Errorf("{%v} is sent as %s %s, want %s %s", row.request, name, bytes, row.name, row.bytes)
		}
	}
}
