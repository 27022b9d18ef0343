//go:build integration && (linux || darwin)

package service

import (
	"bytes"
	"context"
	"database/sql"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/process/processtest"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// tokenVariable names a file from which a copy takes the database's password through WithDatabasePassword.
const tokenVariable = "PROTOCLUSTER_TEST_TOKEN"

// promptly is far less than the 80 seconds that recovery takes without proof, and leaves room
// for a busy machine.
const promptly = 20 * time.Second

// TestCopy is the process that the other tests start. It counts the calls of /add.
func TestCopy(t *testing.T) {
	if os.Getenv(copyVariable) == "" {
		return // CI treats a skipped test as a failure
	}
	kinds := func(store state.Store) []cluster.Kind {
		return []cluster.Kind{cluster.NewKind("counter", actor.PropsFromFunc(func(ctx actor.Context) {
			if n, ok := ctx.Message().(int); ok {
				*state.Of[int](ctx) += n
				ctx.Respond(*state.Of[int](ctx))
			}
		}), state.Keep(store, state.Type[int]{}))}
	}
	var password func(context.Context, string, string) (string, error)
	if file := os.Getenv(tokenVariable); file != "" {
		password = func(context.Context, string, string) (string, error) {
			token, err := os.ReadFile(file)
			return string(token), err
		}
	}
	Main("shop", kinds, WithArgs(), WithDatabasePassword(password), WithPublicRoutes(func(mux *http.ServeMux, node *cluster.Cluster) {
		for n, path := range []string{"/read", "/add"} {
			mux.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
				sum, err := cluster.Request[int](r.Context(), node, cluster.Identity{Kind: "counter", Identity: "ada"}, n)
				if err != nil {
					http.Error(w, err.Error(), http.StatusServiceUnavailable)
					return
				}
				fmt.Fprint(w, sum)
			})
		}
	}))
}

// A serviceCopy is a process that runs TestCopy.
type serviceCopy struct {
	*processtest.Process

	api string
}

func startCopy(t *testing.T, dir string, env ...string) serviceCopy {
	t.Helper()
	api := unusedAddress(t)
	cmd := exec.Command(os.Args[0], "-test.run=^TestCopy$")
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), copyVariable+"=1", "MEMBER_API="+api)
	cmd.Env = append(cmd.Env, env...)
	return serviceCopy{processtest.Start(t, cmd), api}
}

// await waits until the copy has logged text.
func (c serviceCopy) await(t *testing.T, text string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), promptly)
	defer cancel()
	c.Expect(ctx, regexp.QuoteMeta(text))
}

// wantCount waits until the counter responds, adds 1 to it, and checks the result.
func (c serviceCopy) wantCount(t *testing.T, want int) {
	t.Helper()
	begin := time.Now()
	c.await(t, `"msg":"up"`)
	ctx, cancel := context.WithTimeout(t.Context(), promptly)
	defer cancel()
	require.NoError(t, c.Await(ctx, func(ctx context.Context) bool { return fetch(ctx, "http://"+c.api+"/read", new(bytes.Buffer)) == nil }))
	var got bytes.Buffer
	require.NoError(t, fetch(ctx, "http://"+c.api+"/add", &got))
	assert.Equal(t, fmt.Sprint(want), strings.TrimSpace(got.String()))
	t.Logf("count %d after %v", want, time.Since(begin).Round(10*time.Millisecond))
}

// startCopies starts n copies at once on a new database, and calls each of them.
func startCopies(t *testing.T, n int) (dir string, copies []serviceCopy) {
	t.Helper()
	dir = t.TempDir()
	for range n {
		copies = append(copies, startCopy(t, dir))
	}
	for i, c := range copies {
		c.wantCount(t, i+1)
	}
	return dir, copies
}

// forgetProcessIDs edits the view so that its process IDs are from another boot.
func forgetProcessIDs(t *testing.T, dir string) {
	t.Helper()
	db, err := sql.Open("sqlite", filepath.Join(dir, "shop.db"))
	require.NoError(t, err)
	defer db.Close()
	var before []byte
	require.NoError(t, db.QueryRowContext(t.Context(), "SELECT data FROM grain_view").Scan(&before))
	after := regexp.MustCompile(`"process":"[^/]+/`).ReplaceAll(before, []byte(`"process":"earlier/`))
	require.NotEqual(t, before, after)
	_, err = db.ExecContext(t.Context(), "UPDATE grain_view SET data = ?", after)
	require.NoError(t, err)
}

func TestDatabaseProvider_TwoOfThreeAreKilled(t *testing.T) {
	dir, copies := startCopies(t, 3)
	copies[0].Kill()
	copies[1].Kill()
	begin := time.Now()
	copies[2].await(t, `"msg":"member left"`) // until then, it may serve under its old lease
	t.Logf("the view changed after %v", time.Since(begin).Round(10*time.Millisecond))
	copies[2].wantCount(t, 4)
	startCopy(t, dir).wantCount(t, 5)
}

func TestDatabaseProvider_AllAreKilled(t *testing.T) {
	for _, test := range []struct {
		name          string
		before, after int
		reboot        bool
	}{
		{"one", 1, 1, false}, {"three", 3, 1, false}, {"one by a reboot", 1, 1, true},
		{"three by a reboot", 3, 1, true}, {"three by a reboot, and all restart", 3, 3, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir, copies := startCopies(t, test.before)
			for _, c := range copies {
				require.NoError(t, c.Signal(syscall.SIGSTOP)) // so that none removes the others
			}
			for _, c := range copies {
				c.Kill()
			}
			if test.reboot {
				forgetProcessIDs(t, dir)
			}
			for i := range test.after {
				copies[i] = startCopy(t, dir)
			}
			for i := range test.after {
				copies[i].wantCount(t, test.before+i+1)
			}
		})
	}
}

// A paused process still holds its lock, so a new copy cannot take over at once.
func TestDatabaseProvider_APausedCopyIsNotGone(t *testing.T) {
	dir, copies := startCopies(t, 1)
	require.NoError(t, copies[0].Signal(syscall.SIGSTOP))
	second := startCopy(t, dir)
	second.await(t, "unless one responds")
	assert.NotContains(t, second.Output(), `"msg":"up"`)
	require.NoError(t, copies[0].Signal(syscall.SIGCONT))
	second.wantCount(t, 2)
	copies[0].wantCount(t, 3)
}
