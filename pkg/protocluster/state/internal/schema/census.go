package schema

const (
	// FailingTo is the condition and the order that match the index of failing.sql. Its arguments are a limit and a kind.
	FailingTo = `kind = $2 AND attempts > 0 AND error <> '' AND wake IS NOT NULL ORDER BY kind, due LIMIT $1`
	// NoFailingIndex is the warning of a store that lacks that index.
	NoFailingIndex = "the outbox lacks an index, so the metrics may miss failing calls in a large backlog; " +
		"apply failing.sql from the store package's schema directory, then restart this program"

	// UnbuiltIndexes is the query of inspect.Tables.UnbuiltIndexes. PostgreSQL's row without a kind is not an index.
	UnbuiltIndexes = `SELECT kind, name, scanned FROM grain_index WHERE NOT built AND kind <> '' ORDER BY kind, name`
)
