package sqlite

import (
	"context"
	"database/sql"
	"path/filepath"
)

// skipLostPositions advances the event positions of a restored backup, because readers remember the
// positions of the lost events. It uses the time in microseconds, which rises faster than events are saved.
//
// A store leaves its file in WAL mode, but VACUUM INTO and .dump don't preserve that mode. This function must
// therefore run before the store's own connections set it.
func skipLostPositions(ctx context.Context, file string) error {
	db, err := sql.Open("sqlite", fileURI(filepath.ToSlash(file))+"?mode=rw&_pragma=busy_timeout(4000)")
	if err != nil {
		return err
	}
	defer db.Close()
	var restored bool
	err = db.QueryRowContext(ctx, `SELECT journal_mode <> 'wal' AND EXISTS (SELECT 1 FROM sqlite_schema WHERE name = 'grain_event')
		FROM pragma_journal_mode`).Scan(&restored)
	if restored {
		_, err = db.ExecContext(ctx, `UPDATE sqlite_sequence SET seq = max(seq, CAST(unixepoch('subsec') * 1e6 AS INTEGER))
			WHERE name = 'grain_event'`)
	}
	if resultCode(err) == codeCannotOpen { // the file may not exist yet
		return nil
	}
	return err
}
