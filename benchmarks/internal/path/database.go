package path

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/protocluster/workshop/benchmarks/internal/database"
)

// noAutovacuum is a setting of PostgreSQL. The databases of both sides stay up, so one could vacuum while the other is measured.
const noAutovacuum = "autovacuum = off"

// An observedDatabase is a PostgreSQL server whose tables and CPU time can be read.
type observedDatabase struct {
	*database.Server

	admin      *pgx.Conn
	postmaster int // the ID of PostgreSQL's first process
}

// startDatabase starts a server. The caller must call close.
func startDatabase(ctx context.Context, c database.Config) (*observedDatabase, error) {
	server, err := database.Start(ctx, c)
	if err != nil {
		return nil, err
	}
	admin, err := pgx.Connect(ctx, server.Direct)
	if err != nil {
		return nil, errors.Join(err, server.Close())
	}
	d := &observedDatabase{Server: server, admin: admin}
	if err := admin.QueryRow(ctx, `SELECT split_part(pg_read_file('postmaster.pid'), E'\n', 1)::int`).Scan(&d.postmaster); err != nil {
		return nil, errors.Join(err, d.close())
	}
	return d, nil
}

func (d *observedDatabase) close() error {
	return errors.Join(d.admin.Close(context.Background()), d.Close())
}

// expect returns an error unless query, which selects one number, returns want. NULL counts as zero.
func (d *observedDatabase) expect(ctx context.Context, query string, want int64) error {
	var got int64
	if err := d.admin.QueryRow(ctx, "SELECT coalesce(("+query+"), 0)").Scan(&got); err != nil {
		return err
	}
	if got != want {
		return fmt.Errorf("path: %s returned %d, want %d", query, got, want)
	}
	return nil
}
