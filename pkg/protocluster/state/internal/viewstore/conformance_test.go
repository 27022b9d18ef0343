package viewstore_test

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// The bounds on how long a silent node's join request lasts.
const (
	linger = 15 * time.Second
	expiry = 21 * time.Second
)

// overwrite returns the statements that replace the view of the named cluster with data, which
// literal formats, or that delete the view if data is nil.
func overwrite(name string, data []byte, literal string) string {
	statements := fmt.Sprintf("DELETE FROM grain_view WHERE cluster = '%s';", name)
	if data != nil {
		statements += fmt.Sprintf("INSERT INTO grain_view VALUES ('%s', %d, "+literal+")", name, 1+rand.Int64N(1<<62), data)
	}
	return statements
}

// A file cannot be cut off or lose an answer, so the subtests that need those faults are skipped.
func TestViewStore_SQLite(t *testing.T) {
	testkit.TestViewStore(t, func(t testing.TB) testkit.ViewStoreSetup {
		t.Helper()
		d := sqliteFile{t, filepath.Join(t.TempDir(), "shop.db")}
		return testkit.ViewStoreSetup{
			Store:     func(int) cluster.ViewStore { return providerOf(t, open(t, d)) },
			Overwrite: func(data []byte) { d.exec(overwrite("shop", data, "x'%x'")) },
			Settle:    150 * time.Millisecond, Linger: linger, Expiry: expiry,
		}
	})
}
