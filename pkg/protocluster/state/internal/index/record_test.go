package index

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRecord_ScansAgainWhenOtherCodeHasSaved(t *testing.T) {
	a, b := host{ID: "a", Build: "new"}, host{ID: "b", Build: "new"}
	old, unregistered, suspect := host{ID: "b", Build: "old"}, host{ID: "b"}, host{ID: "b", Build: "new", Suspect: true}
	rows := []struct {
		name  string
		build string // of the finished scan
		hosts []host
		view  []string
		scans bool
	}{
		{"nothing changes", "new", []host{a, b}, []string{"a", "b"}, false},
		{"the same build restarts", "new", []host{b}, []string{"a"}, false},
		{"the same build joins", "new", []host{b}, []string{"a", "b"}, false},
		{"it registers after another host has listed it", "new", []host{{ID: "a"}, b}, []string{"a", "b"}, false},
		{"a new build starts", "old", []host{old}, []string{"a"}, true},
		{"a new build joins", "old", []host{old}, []string{"a", "b"}, true},
		{"the last old member leaves", "new", []host{old, a}, []string{"a"}, true},
		{"a member of v0.16.0 leaves", "new", []host{a, unregistered}, []string{"a"}, true},
		{"a suspect leaves", "new", []host{suspect, a}, []string{"a"}, true},
		{"a canary is rolled back", "old", []host{a, old}, []string{"a"}, true},
		{"a canary stays", "old", []host{a, old}, []string{"a", "b"}, false},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			r := repairRecord{Build: row.build, Done: true, Hosts: row.hosts}
			changed := r.updateHosts(row.view, a)
			assert.Equal(t, row.scans, !r.Done)
			if row.scans {
				assert.True(t, changed)
				assert.Equal(t, a.ID, r.scannerID())
				assert.Equal(t, a.Build, r.Build)
			}
			assert.False(t, r.updateHosts(row.view, a), "a second call has changed the record")
		})
	}
}

func TestRecord_IsMixedWithAHostThatDoesNotRegister(t *testing.T) {
	var r repairRecord
	r.updateHosts([]string{"a", "b"}, host{ID: "a", Build: "new"})
	assert.True(t, r.hasMixedBuilds())
	r.updateHosts([]string{"a", "b"}, host{ID: "b", Build: "new"})
	assert.False(t, r.hasMixedBuilds())
}
