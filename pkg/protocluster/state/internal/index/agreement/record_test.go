package agreement

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRecord_ScansAgainWhenOtherCodeHasSaved(t *testing.T) {
	a, b := Host{ID: "a", Build: "new"}, Host{ID: "b", Build: "new"}
	old, unregistered, suspect := Host{ID: "b", Build: "old"}, Host{ID: "b"}, Host{ID: "b", Build: "new", Suspect: true}
	rows := []struct {
		name  string
		build string // of the finished scan
		hosts []Host
		view  []string
		scans bool
	}{
		{"nothing changes", "new", []Host{a, b}, []string{"a", "b"}, false},
		{"the same build restarts", "new", []Host{b}, []string{"a"}, false},
		{"the same build joins", "new", []Host{b}, []string{"a", "b"}, false},
		{"it registers after another host has listed it", "new", []Host{{ID: "a"}, b}, []string{"a", "b"}, false},
		{"a new build starts", "old", []Host{old}, []string{"a"}, true},
		{"a new build joins", "old", []Host{old}, []string{"a", "b"}, true},
		{"the last old member leaves", "new", []Host{old, a}, []string{"a"}, true},
		{"a member without the index leaves", "new", []Host{a, unregistered}, []string{"a"}, true},
		{"a suspect leaves", "new", []Host{suspect, a}, []string{"a"}, true},
		{"a canary is rolled back", "old", []Host{a, old}, []string{"a"}, true},
		{"a canary stays", "old", []Host{a, old}, []string{"a", "b"}, false},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			r := Record{Build: row.build, Done: true, Hosts: row.hosts}
			changed := r.UpdateHosts(row.view, a)
			assert.Equal(t, row.scans, !r.Done)
			if row.scans {
				assert.True(t, changed)
				assert.Equal(t, a.ID, r.ScannerID())
				assert.Equal(t, a.Build, r.Build)
			}
			assert.False(t, r.UpdateHosts(row.view, a), "a second call has changed the record")
		})
	}
}

func TestRecord_IsMixedWithAHostThatDoesNotRegister(t *testing.T) {
	var r Record
	r.UpdateHosts([]string{"a", "b"}, Host{ID: "a", Build: "new"})
	assert.True(t, r.HasMixedBuilds())
	r.UpdateHosts([]string{"a", "b"}, Host{ID: "b", Build: "new"})
	assert.False(t, r.HasMixedBuilds())
}
