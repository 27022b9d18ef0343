package dashboard

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestDiagnosis_ReportsADoubleActivation(t *testing.T) {
	none := new(messageList)
	in := &inspection{At: time.Now(), hosted: true, Incoming: none, Outgoing: none,
		incoming: checkedMessages{first: none}, outgoing: checkedMessages{first: none},
		Activations: []activationInfo{{Name: "m1", Lives: true, Seen: true}, {Name: "m2", Lives: true, Seen: true}}}
	in.diagnose(new(searchResult), new(sighting), "")
	assert.Contains(t, in.String(), "! It is active on m1 and m2 at the same time.")
	assert.NotContains(t, in.String(), "No problem")
}
