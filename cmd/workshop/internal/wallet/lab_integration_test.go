//go:build integration

package wallet_test

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/hashicorp/consul/api"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/internal/servers"
)

func TestTable_OnConsul(t *testing.T) { checkRows(t, labproc.Installed, table...) }

// Each row combines one alternative solution of every exercise.
func TestLab_PassesEveryCorrectSolution(t *testing.T) {
	var rows []row
	for _, id := range wallet.Exercises {
		names, err := exercise(t, id).Alternatives()
		require.NoError(t, err)
		require.NotEmpty(t, names)
		for i, name := range names {
			if i == len(rows) {
				rows = append(rows, row{code: code{}, want: allOK})
			}
			rows[i].name = strings.TrimSpace(rows[i].name + " " + name)
			rows[i].code[id] = func(_ *testing.T, p *variant.Plan, e *course.Exercise) error { return p.Right(e, name) }
		}
	}
	checkRows(t, labproc.Installed, rows...)
}

func TestLab_TakesARepairAway(t *testing.T) {
	programs := build(t, code{})
	want := map[wallet.Repair][]string{
		wallet.Saves:    {"lost 4.16/1", "lost 4.16/1", "lost 4.16/1", "lost 4.16/1", "lost 4.16/1"},
		wallet.IDs:      {"ok", "doubled 4.16/2", "ok", "ok", "ok"},
		wallet.Version:  {"ok", "ok", "lost 4.16/3", "ok", "ok"},
		wallet.Lease:    {"ok", "ok", "ok", "stale 4.17", "stale 4.17"},
		wallet.SendTime: {"ok", "ok", "ok", "ok", "stale 4.15"},
	}
	for _, repair := range wallet.Repairs {
		t.Run(string(repair), func(t *testing.T) {
			parallel(t)
			check(t, programs, wallet.Options{Consul: labproc.Installed, Scenarios: wallet.Scenarios, Without: repair}, want[repair]...)
		})
	}
}

func TestLab_WaitsForExpiry(t *testing.T) {
	parallel(t)
	check(t, build(t, code{}), wallet.Options{Consul: labproc.Installed, Scenarios: wallet.Scenarios, Expire: true}, allOK...)
}

func TestLab_ExplainsBrokenCode(t *testing.T) {
	const inDeposit, serves = "w.state.Version++", "return now < l.deadline"
	for _, tt := range []struct {
		name         string
		code         code
		want, detail string
	}{
		{"blocks", code{"4.16": edit(inDeposit, "select {}")}, "hangs 4.16", "Deposit never returns on n1. It is at chapters/chapter4/16_wallet/wallet.go:"},
		{"spins", code{"4.15": edit(serves, "for {}")}, "hangs 4.15", "15_lease/lease.go:"},
		{"prints forever", code{"4.16": edit(inDeposit, `for { println("here") }`)}, "hangs 4.16", "never returns"},
		{"retries forever", code{"4.16": edit(inDeposit, "for w.store.Save(ctx, w.state) != nil {}")}, "hangs 4.16", "keeps calling the store"},
		{"panics", code{"4.16": edit(inDeposit, `print("no newline"); panic("\x1b[2Joops")`)}, "crashes 4.16", `"panic: \x1b[2Joops"`},
		{"panics at startup", code{"4.15": edit("// Term is", "func init() { panic(1) }\n// Term is")}, "crashes 4.15", "panic: 1"},
		{"recurses", code{"4.17": edit("return m.owns()", "return m.serves()")}, "crashes 4.17", "stack overflow"},
		{"exits", code{"4.16": edit(inDeposit, `log.Fatal("bye")`, `"slices"`, `"slices"; "log"`)}, "crashes 4.16", "bye"},
		{"returns the old balance", code{"4.16": edit("Balance, w.store", "Balance - d.Amount, w.store")}, "wrong 4.16", "after the deposit"},
		{"member has its own error", code{"4.17": edit("0, ErrNotServing", "0, context.Canceled", "return m.owns()", "return false")}, "refuses 4.17", "never activated"},
		{"lease never serves", code{"4.15": edit(serves, "return false")}, "refuses 4.15", "ErrNotServing"},
		{"member never renews", code{"4.17": edit("m.Lease.Answered(number, m.Now())", "")}, "refuses 4.17", "ErrNotServing"},
		{"store rejects everything", code{"4.16": edit(versionCheck, "return false")}, "refuses 4.16", "rejected the write"},
		{"every member serves", code{"4.17": edit("m.owns() && ", "")}, "stale 4.17", "only one is the owner"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			parallel(t)
			results := check(t, build(t, tt.code), wallet.Options{Consul: labproc.Fake, Scenarios: []wallet.Scenario{wallet.Kill}}, tt.want)
			assert.Contains(t, results[0].Findings[0].Detail, tt.detail)
		})
	}
}

func TestLab_CutsOffARenewedLease(t *testing.T) {
	parallel(t)
	programs := build(t, code{"4.15": edit("l.asked + Term", "time.Hour")})
	check(t, programs, wallet.Options{Consul: labproc.Fake, Scenarios: []wallet.Scenario{wallet.CutOff}}, "stale 4.15")
}

func TestLab_ReportsThatConsulStopped(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs a shell")
	}
	consul, err := servers.Find("consul")
	require.NoError(t, err)
	wrapper := filepath.Join(t.TempDir(), "consul")
	require.NoError(t, os.WriteFile(wrapper, []byte("#!/bin/sh\n"+`echo $$ >"$0.pid"; exec "$WRAPPED" "$@"`), 0o700))
	t.Setenv("WRAPPED", consul)
	t.Setenv("CONSUL_BIN", wrapper)
	lab, err := build(t, code{}).StartWallet(t.Context(), wallet.Options{Consul: labproc.Installed, Scenarios: wallet.Scenarios, Expire: true, TraceDir: t.TempDir()})
	require.NoError(t, err)
	defer lab.Close()
	require.NoError(t, exec.Command("sh", "-c", `kill -9 $(cat "$0.pid")`, wrapper).Run())
	results, err := lab.Next(t.Context())
	require.ErrorContains(t, err, "Consul stopped", "%+v", results)
	assert.NotContains(t, err.Error(), "Starting Consul")
}

func TestLab_KeepsConsulUntilItIsClosed(t *testing.T) {
	programs := build(t, code{})
	for _, source := range []labproc.Source{labproc.Installed, labproc.Fake} {
		t.Run(string(source), func(t *testing.T) {
			parallel(t)
			lab, err := programs.StartWallet(t.Context(), wallet.Options{Consul: source, Scenarios: []wallet.Scenario{wallet.Kill}, TraceDir: t.TempDir()})
			require.NoError(t, err)
			defer lab.Close()
			_, err = lab.Next(t.Context())
			require.NoError(t, err)

			client, err := api.NewClient(&api.Config{Address: lab.Server.Address})
			require.NoError(t, err)
			sessions, _, err := client.Session().List(nil)
			require.NoError(t, err)
			require.Len(t, sessions, 2)
			assert.ElementsMatch(t, []string{"wallet-lab/kill/members/n2", "wallet-lab/kill/members/n3"}, []string{sessions[0].Name, sessions[1].Name})

			response, err := http.Get("http://" + lab.Server.Address + "/v1/kv/wallet-lab/kill/wallets/ada?raw")
			require.NoError(t, err)
			defer response.Body.Close()
			var stored struct{ Balance int }
			require.NoError(t, json.NewDecoder(response.Body).Decode(&stored))
			assert.Equal(t, 111, stored.Balance)
		})
	}
}

func TestLab_StopsConsulWhenInterrupted(t *testing.T) {
	parallel(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	lab, err := build(t, code{}).StartWallet(ctx, wallet.Options{Consul: labproc.Installed, Scenarios: wallet.Scenarios, TraceDir: t.TempDir()})
	require.NoError(t, err)
	defer lab.Close()
	cancel()
	_, err = lab.Next(ctx)
	require.ErrorIs(t, err, context.Canceled)
	_, err = net.Dial("tcp", lab.Server.Address)
	require.Error(t, err)
}
