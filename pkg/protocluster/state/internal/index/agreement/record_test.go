package agreement

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRecord_ScansAgainWhenTheHostsChange(t *testing.T) {
	a, b := Host{ID: "a", Registered: "yes"}, Host{ID: "b", Registered: "yes"}
	rows := []struct {
		name  string
		hosts []Host
		view  []string
		scans bool
	}{
		{"nothing changes", []Host{a, b}, []string{"a", "b"}, false},
		{"a host never registers", []Host{a, {ID: "b"}}, []string{"a", "b"}, false},
		{"a host restarts", []Host{b}, []string{"a"}, true},
		{"a host joins", []Host{b}, []string{"a", "b"}, true},
		{"it registers after another host has listed it", []Host{{ID: "a"}, b}, []string{"a", "b"}, true},
		{"an earlier host leaves", []Host{b, a}, []string{"a"}, true},
		{"a later host leaves", []Host{a, b}, []string{"a"}, true},
		{"a host leaves before it has registered", []Host{a, {ID: "b"}}, []string{"a"}, true},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			r := Record{Done: true, Hosts: row.hosts}
			assert.Equal(t, row.scans, r.UpdateHosts(row.view, "a"))
			assert.Equal(t, row.scans, !r.Done)
			if row.scans {
				assert.Equal(t, "a", r.ScannerID())
			}
			assert.False(t, r.UpdateHosts(row.view, "a"), "a second call has changed the record")
		})
	}
}

func TestRecord_IsRepairedOnceEveryRegisteredHostAgrees(t *testing.T) {
	var r Record
	view := []string{"a", "b", "without the index"}
	r.UpdateHosts(view, "a")
	r.UpdateHosts(view, "b")
	r.MarkHostsUnverified()
	r.Done = true
	r.MarkVerified("b")
	assert.False(t, r.Repaired())
	r.MarkVerified("a")
	assert.True(t, r.Repaired())
	r.MarkHostsUnverified()
	assert.False(t, r.Done)
}

// Otherwise the members of two releases would keep rewriting the record.
func TestRecord_KeepsTheHostsOfAnEarlierRelease(t *testing.T) {
	var r Record
	require.NoError(t, json.Unmarshal([]byte(`{"build":"1fb69f35-554","hosts":[{"id":"old","build":"1fb69f35-554"}]}`), &r))
	r.UpdateHosts([]string{"old", "new"}, "new")
	data, err := json.Marshal(r)
	require.NoError(t, err)
	assert.JSONEq(t, `{"hosts":[{"id":"old","build":"1fb69f35-554"},{"id":"new","build":"yes"}]}`, string(data))
}
