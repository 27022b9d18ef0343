package sqlite

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/schema"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/viewstore"
)

// viewPoll is the interval at which each node looks for a new view or join request.
const viewPoll = 100 * time.Millisecond

// Provider returns a cluster provider that keeps the membership view in the store's file, and
// so supports strict kinds. It creates the tables of membership.sql if they are missing, or
// returns an error if the store was opened with [WithoutMigration].
//
// Each node has its own connections, and competes for the write lock as another process would.
// Each member also locks a file in a directory next to the database, such as shop.db-locks. A
// released lock proves that the member is gone, so a cluster recovers within seconds even if
// all its members were killed or the machine was restarted.
//
// After a call to Provider, the store's methods fail if its file is deleted, moved or replaced,
// because another process could then start a second cluster at the same path.
func (s *Store) Provider(ctx context.Context) (cluster.ViewStore, error) {
	file, err := filepath.EvalSymlinks(s.absPath) // as SQLite does, so that all members use the same locks
	if err == nil {
		err = s.ensureApplied(ctx, schema.File{Name: "membership.sql", Objects: []string{"grain_view", "grain_join"}})
	}
	if err == nil {
		err = s.files.watch(ctx, s.reader.db, file)
	}
	if err != nil {
		return nil, fmt.Errorf("sqlite: open %s: %w", s.path, withAdvice(err))
	}

	return viewstore.Provider(func(node cluster.Node) (*viewstore.Store, error) {
		t, err := openViewTables(file, s.files, node.ClusterName())
		if err != nil {
			return nil, fmt.Errorf("sqlite: open %s: %w", s.path, err)
		}
		config := viewstore.Config{Tables: t, Name: "sqlite", Where: s.path, Poll: viewPoll}
		if node.Client() {
			return viewstore.New(node, config), nil
		}
		nameHash := sha256.Sum256([]byte(node.ClusterName()))
		t.lock, err = membership.LockFile(filepath.Join(file+"-locks", fmt.Sprintf("%x", nameHash[:8])))
		if err == nil {
			config.Processes = t.lock
		} else {
			node.Logger().Warn("sqlite: failed to lock a file next to the database, so recovery after a crash may be slower", "error", err)
		}
		return viewstore.New(node, config), nil
	}), nil
}
