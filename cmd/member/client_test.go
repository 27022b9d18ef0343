package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/cmd/internal/checker"
	"github.com/protocluster/workshop/internal/ports"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// free returns n unused loopback addresses.
func free(t *testing.T, n int) []string {
	t.Helper()
	free, err := ports.Free(t.Context(), n)
	if err != nil {
		t.Fatal(err)
	}
	var addresses []string
	for _, port := range free {
		addresses = append(addresses, fmt.Sprint("127.0.0.1:", port))
	}
	return addresses
}

// startMember runs a node until the test ends.
func startMember(t *testing.T, args ...string) {
	t.Helper()
	args = append([]string{"-cluster", t.Name()}, args...)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- run(ctx, args, io.Discard) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("run %v = %v, want nil after cancellation", args, err)
		}
	})
}

// With -provider database, a load client also finds the members in -store.
func TestRun_DatabaseProvider(t *testing.T) {
	if testing.Short() {
		t.Skip("runs members in real time")
	}
	observe, store := free(t, 1)[0], filepath.Join(t.TempDir(), "shop.db")
	startMember(t, "-name", "m1", "-provider", "database", "-store", store, "-ledger", "http://"+observe+"/ledger")
	startMember(t, "-load", "20", "-observe", observe, "-provider", "database", "-store", store)
	r := awaitReport(t, observe, func(r *checker.Report) bool { return r.Total().Answered >= 40 })
	if len(r.Violations) > 0 || len(r.Members) != 1 {
		t.Errorf("members %v, violations %v; want one member and no violations", r.Members, r.Violations)
	}
}

// A load client checks a member's replies and writes, and both nodes answer probes. A
// second client starts with an empty ledger and resumes from the users' state.
func TestRun_LoadClientChecksMember(t *testing.T) {
	if testing.Short() {
		t.Skip("runs a load in real time")
	}
	at := free(t, 4)
	endpoint, member, observe := at[0], at[1], at[2]
	startMember(t, "-name", "m1", "-address", member, "-bind", endpoint, "-ledger", "http://"+observe+"/ledger")
	for _, client := range []string{"first", "another"} {
		t.Run(client, func(t *testing.T) {
			startMember(t, "-cluster", "TestRun_LoadClientChecksMember", "-load", "20", "-observe", observe, "-bind", at[3], "-seeds", endpoint)
			r := awaitReport(t, observe, func(r *checker.Report) bool { return r.Total().Answered >= 40 && r.Total().Recorded >= 20 })
			if r.On()["m1"] != 20 || len(r.Violations) > 0 || len(r.Members) != 1 {
				t.Errorf("users on %v, members %v, violations %v; want 20 users on m1 and no violations", r.On(), r.Members, r.Violations)
			}
			var text bytes.Buffer
			if err := probe(t.Context(), "http://"+observe+"/report?since=today", &text); err == nil ||
				!strings.Contains(text.String(), "invalid since parameter") {
				t.Errorf("probe with an invalid since = %v, %q, want an error that explains the format", err, text.String())
			}
		})
	}
	var text bytes.Buffer
	if err := probe(t.Context(), member, &text); err != nil || text.String() != "SERVING\n" {
		t.Errorf("probe of the member = %v, %q, want SERVING", err, text.String())
	}
}

func TestRun_LoadClientCountsEvictions(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for evictions in real time")
	}
	expectEvictions(t)
}

// expectEvictions runs a member and a load client with the given flags, and waits until a quiet user has been evicted.
func expectEvictions(t *testing.T, flags ...string) {
	t.Helper()
	at := free(t, 3)
	endpoint, observe := at[0], at[1]
	flags = append(flags, "-idle-timeout", "500ms")
	startMember(t, append([]string{"-name", "m1", "-bind", endpoint, "-ledger", "http://" + observe + "/ledger"}, flags...)...)
	startMember(t, append([]string{"-load", "20", "-observe", observe, "-bind", at[2], "-seeds", endpoint}, flags...)...)
	r := awaitReport(t, observe, func(r *checker.Report) bool { return r.Evictions.Evicted > 0 })
	if r.Evictions.Kept > 0 || len(r.Violations) > 0 || len(r.Homes) > 20 {
		t.Errorf("evictions %+v, violations %v, %d busy users; want none kept, no violations and 20 users", r.Evictions, r.Violations, len(r.Homes))
	}
}

// awaitReport polls a client's report until enough returns true, and returns that report.
func awaitReport(t *testing.T, observe string, enough func(*checker.Report) bool) *checker.Report {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	pace := time.NewTicker(50 * time.Millisecond)
	defer pace.Stop()
	r := new(checker.Report)
	for !enough(r) {
		if ctx.Err() != nil {
			t.Fatalf("timed out with counts %+v; violations: %v", r.Total(), r.Violations)
		}
		<-pace.C
		var text bytes.Buffer
		if probe(ctx, "http://"+observe+"/report", &text) != nil {
			continue // the server has not started yet
		}
		*r = checker.Report{}
		if err := json.Unmarshal(text.Bytes(), r); err != nil {
			t.Fatal(err)
		}
	}
	return r
}

func TestProbe_FailsForUnreachableTarget(t *testing.T) {
	unavailable := free(t, 1)[0]
	for _, target := range []string{unavailable, "http://" + unavailable + "/report"} {
		if err := probe(t.Context(), target, io.Discard); err == nil || !strings.Contains(err.Error(), "member: probe") {
			t.Errorf("probe %s = %v, want an error", target, err)
		}
	}
}

func TestConfig_InvalidLabFlags(t *testing.T) {
	rows := []struct {
		args []string
		want string
	}{
		{[]string{"-load", "-1"}, "-load -1 must not be negative"},
		{[]string{"-parent", "-provider", "consul", "-load", "3"}, "cannot be used with -load 3"},
		{[]string{"state", "user/123"}, "member state -store shop.db user/123"},
		{[]string{"-ledger", "ledger:7070"}, "use http://host:port/ledger"},
		{[]string{"-dashboard-published"}, "add -dashboard 0.0.0.0:8080"},
	}
	for _, row := range rows {
		if err := run(t.Context(), row.args, io.Discard); err == nil || !strings.Contains(err.Error(), row.want) {
			t.Errorf("%v: error = %v, want %q", row.args, err, row.want)
		}
	}
}

func TestMemberNames(t *testing.T) {
	view := &cluster.View{Members: []cluster.Member{
		{Address: "member-1.lab:7000", Status: cluster.Up}, {Address: "10.0.0.1:7000", Status: cluster.Up}, {Address: "member-2.lab:7000", Status: cluster.Leaving},
	}}
	if got := fmt.Sprint(memberNames(view)); got != "[member-1 10.0.0.1:7000]" {
		t.Errorf("memberNames = %s, want only the members that are up", got)
	}
}
