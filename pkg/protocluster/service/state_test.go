package service

import (
	"bytes"
	"context"
	"database/sql"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/program"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

func TestShowState(t *testing.T) {
	path := filepath.Join(t.TempDir(), "shop.db")
	store, err := storeAt(t.Context(), path, true)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	if err := store.Save(t.Context(), &driver.Change{ID: cluster.Identity{Kind: "user", Identity: "a/b"}, Writer: 1, Version: 1,
		State: driver.Value{Type: 3, JSON: []byte(`{"Count":5}`)}, Events: []driver.Value{{Type: 1, JSON: []byte(`"hello"`)}}}); err != nil {
		t.Fatal(err)
	}
	rows := []struct {
		name string
		args []string
		want []string
	}{
		{"stored identity", []string{"-store", path, "user/a/b"}, []string{"user/a/b, version 1, saved ", "state at version 1, type 3:\n{\n  \"Count\": 5\n}\n", "event 1, ", `: "hello"`}},
		{"unknown identity", []string{"-store", path, "user/c"}, []string{"member: no stored state for user/c"}},
		{"no identity", []string{"-store", path}, []string{"member state -store shop.db user/123"}},
		{"no kind", []string{"-store", path, "123"}, []string{"use the form kind/identity"}},
		{"default store", []string{"user/123"}, []string{"member: -store: ", "member.db"}},
		{"missing file", []string{"-store", path + "x", "user/123"}, []string{"member: -store: ", "its directory exists"}},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			var out bytes.Buffer
			if err := command(t.Context(), testProgram(append([]string{"state"}, row.args...), environment(nil), &out), nil); err != nil {
				out.WriteString(err.Error())
			}
			for _, want := range row.want {
				if !strings.Contains(out.String(), want) {
					t.Errorf("member state %v printed\n%s\nwant it to contain %q", row.args, out.String(), want)
				}
			}
		})
	}
}

// A member waits for a database that is still starting, and logs that it is waiting.
func TestOpenStore_WaitsForServer(t *testing.T) {
	ctx, enough := context.WithCancel(t.Context())
	defer enough()
	logs := writer(func(line []byte) {
		assert.Contains(t, string(line), "waiting for the store to become reachable")
		assert.Contains(t, string(line), "refused")
		enough()
	})
	c := &config{program: new(program.Program), store: fmt.Sprintf("postgres://user@%s/shop?sslmode=disable", unusedAddress(t))}
	_, err := c.openStore(ctx, slog.New(slog.NewTextHandler(logs, nil)))
	require.ErrorContains(t, err, "member: -store: postgres: open shop on 127.0.0.1")
	require.Error(t, ctx.Err(), "openStore returned without waiting")
	c.store = "postgres://user@127.0.0.1:none/shop"
	_, err = c.openStore(t.Context(), nil)
	require.ErrorContains(t, err, "member: -store: postgres", "an invalid URL must not be retried")
}

type writer func(line []byte)

func (w writer) Write(line []byte) (int, error) {
	w(line)
	return len(line), nil
}

func TestStoreAt_AddressIsNeverAFileName(t *testing.T) {
	t.Chdir(t.TempDir())
	host, port, _ := strings.Cut(unusedAddress(t), ":")
	for where, want := range map[string]string{
		"host=" + host + " port=" + port + " password=hunter2": "refused",
		"host=" + host + " port=x password='a hunter2":         "invalid connection string",
		"postgres://shop:a/hunter2@" + host + "/shop":          "invalid connection string",
		"postgress://shop:hunter2@" + host + "/shop":           "must begin with postgres://",
		"shop:hunter2@" + host:                                 "must begin with postgres://",
	} {
		_, err := storeAt(t.Context(), where, true)
		require.ErrorContains(t, err, want, where)
		assert.NotContains(t, err.Error(), "hunter2")
	}
	files, err := os.ReadDir(".")
	require.NoError(t, err)
	assert.Empty(t, files)
}

func TestOpenStore_RefusesAnIncompleteSchema(t *testing.T) {
	c := &config{program: new(program.Program), store: filepath.Join(t.TempDir(), "shop.db")}
	store, err := storeAt(t.Context(), c.store, true)
	require.NoError(t, err)
	id := cluster.Identity{Kind: "user", Identity: "1"}
	require.NoError(t, store.Save(t.Context(), &driver.Change{ID: id, Version: 1, State: driver.Value{Type: 1, JSON: []byte(`5`)}}))
	require.NoError(t, store.Close())
	db, err := sql.Open("sqlite", c.store)
	require.NoError(t, err)
	defer db.Close()
	_, err = db.ExecContext(t.Context(), "DROP TABLE grain_pause") // the rest of the file is there, so the store cannot apply it
	require.NoError(t, err)

	_, err = c.openStore(t.Context(), slog.New(slog.DiscardHandler))
	require.ErrorContains(t, err, "; apply work.sql from")

	var out bytes.Buffer
	require.NoError(t, command(t.Context(), testProgram([]string{"state", "-store", c.store, "user/1"}, environment(nil), &out), nil))
	assert.Contains(t, out.String(), "user/1, version 1")
}

// A SQLite file that an earlier version named after a connection string holds data.
func TestOpenStore_KeepsUsingMisnamedFile(t *testing.T) {
	t.Chdir(t.TempDir())
	c := &config{program: new(program.Program), store: "host=127.0.0.1 port=x password=hunter2"}
	require.NoError(t, os.WriteFile(c.store, nil, 0o600))
	var log bytes.Buffer
	closeStore, err := c.openStore(t.Context(), slog.New(slog.NewTextHandler(&log, nil)))
	require.NoError(t, err)
	closeStore()
	assert.Contains(t, log.String(), "a SQLite file of that name exists")
	assert.NotContains(t, log.String(), "hunter2")
}

func TestShowState_HelpOmitsPassword(t *testing.T) {
	var out bytes.Buffer
	env := environment(map[string]string{"MEMBER_STORE": "postgres://shop:hunter2@127.0.0.1/shop"})
	require.ErrorIs(t, command(t.Context(), testProgram([]string{"state", "-help"}, env, &out), nil), flag.ErrHelp)
	assert.NotContains(t, out.String(), "hunter2")
}
