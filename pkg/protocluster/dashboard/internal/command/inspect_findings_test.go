package command

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

func TestDiagnosis_ReportsADoubleActivation(t *testing.T) {
	none := new(messageList)
	in := &inspection{At: time.Now(), hosted: true, Incoming: none, Outgoing: none,
		incoming: checkedMessages{first: none}, outgoing: checkedMessages{first: none},
		Activations: []survey.Activation{
			{Name: "m1", Lives: true, Seen: true, Detail: new(dashboardpb.Activation)},
			{Name: "m2", Lives: true, Seen: true, Detail: new(dashboardpb.Activation)},
		}}
	in.diagnose(new(survey.SearchResult), new(survey.IdentityReport), "")
	assert.Contains(t, in.String(), "! It is active on m1 and m2 at the same time.")
	assert.NotContains(t, in.String(), "No problem")
}

func TestDiagnosis_NamesTheRowsOfASaveInProgress(t *testing.T) {
	for saving, want := range map[time.Duration]string{
		2 * time.Second:  "A save with 20,000 events and 1 reminder has been in progress for 2.0 s",
		10 * time.Second: "The database is slow",
	} {
		d := &diagnosis{inspection: new(inspection)}
		d.checkDatabase(survey.Activity{Saving: saving, Rows: &dashboardpb.Rows{Events: 20_000, Reminders: 1}})
		assert.Contains(t, d.Findings[0].Text, want)
	}
}
