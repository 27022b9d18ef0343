package explore

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

func TestMissing(t *testing.T) {
	ann := cluster.Identity{Kind: "wallet", Identity: "ann"}
	receive := func(text string) event { return event{kind: eventReceive, identity: ann, text: text} }
	charge := func(text string) event { return event{kind: eventRequest, identity: ann, system: "bank", text: text} }
	faultless := trace{
		receive("Deposit 5"), receive("Deposit 20"), charge("Charge key-1"), receive("Deposit 20"),
		{kind: eventSave, identity: ann, state: `{"Cents":20}`}, {kind: eventCheck}, receive("Balance"),
	}
	repeated := receive("Deposit 20")
	repeated.again = true
	assert.Empty(t, faultless.missing(faultless))
	assert.Empty(t, faultless.missing(nil))
	assert.Equal(t, []string{"wallet/ann receives Deposit 20 and saves {Cents:20}"},
		trace{receive("Deposit 5"), receive("Deposit 20"), repeated, charge("Charge key-2")}.missing(faultless))
	assert.Equal(t, []string{"wallet/ann receives Deposit 5", "bank receives Charge key-1"},
		trace{receive("Deposit 20"), receive("Deposit 20")}.missing(faultless))
}
