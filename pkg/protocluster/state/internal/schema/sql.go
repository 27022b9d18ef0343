package schema

import (
	"strings"
	"unicode"
)

// This file has the SQL that SQLite and PostgreSQL both accept. grain_outbox holds posted messages, and an inbox is those for one
// receiver. A message's wake is when it is next deliverable. A hold, in grain_hold, says that a message waits in the queue of a
// concurrency limit, or has begun under that limit. It ends when the message's wake changes. An identity is stale if it was saved
// without an index's keys.

// Erasable is an SQL condition on a row m of grain_outbox. It is true if erasing the receiver
// deletes the message. The type's prefix marks a message whose handling has begun.
const Erasable = `(m.delayed AND m.type NOT LIKE 'unfinished %' OR m.from_kind = m.kind AND m.from_identity = m.identity)`

// InboxSlack is how many more messages than it needs a store reads from the start of an inbox. If more of them
// than that are waiting, it has to search the indexes.
const InboxSlack = 32

// MaxSenders is the number of senders with deliverable messages among which such a search picks the earliest.
const MaxSenders = "4000"

// HasData is an SQL condition on a row s of grain_state. It is true if the identity has state or events.
const HasData = `(s.state IS NOT NULL OR s.version > s.taken AND (SELECT e.version FROM grain_event e
	WHERE e.kind = s.kind AND e.identity = s.identity ORDER BY e.version LIMIT 1) IS NOT NULL)`

// PrefixEnd returns a string that sorts after every identity with the given prefix, and before all later ones.
func PrefixEnd(prefix string) string {
	const runes = 251 // of four bytes each, which is longer than any identity
	return prefix + strings.Repeat(string(unicode.MaxRune), runes)
}

// IndexBuilt is an SQL condition that is true if the index named $2 of the kind $1 has been built.
const IndexBuilt = `EXISTS (SELECT 1 FROM grain_index WHERE kind = $1 AND name = $2 AND built)`

// IndexReady is like IndexBuilt, but the index must also have no stale identity.
const IndexReady = `(` + IndexBuilt + `
	AND NOT EXISTS (SELECT 1 FROM grain_index_stale WHERE kind = $1 AND name = $2))`

// UnbuiltIndexes is the query of inspect.Tables.UnbuiltIndexes. PostgreSQL's row without a kind is not an index.
const UnbuiltIndexes = `SELECT kind, name, scanned FROM grain_index WHERE NOT built AND kind <> '' ORDER BY kind, name`

// FailingTo is the condition and the order that match the index of failing.sql. Its arguments are a limit and a kind.
const FailingTo = `kind = $2 AND attempts > 0 AND error <> '' AND wake IS NOT NULL ORDER BY kind, due LIMIT $1`

// StoredCall is an SQL expression on a row s of grain_schedule. It is the ID of its call in the outbox, or empty. A
// message whose handling has begun has a period and more text after its ID, and a slash sorts right after a period.
const StoredCall = `coalesce((SELECT id FROM grain_outbox m WHERE s.call <> '' AND m.id >= s.call AND m.id < s.call || '/'
	ORDER BY m.id LIMIT 1), '')`

// HeldReceiver is an SQL expression on a row h of grain_hold. It is the identity that its message is addressed to, or
// NULL if the hold has ended.
const HeldReceiver = `(SELECT CASE WHEN m.wake = h.wake THEN m.identity END FROM grain_outbox m WHERE m.id = h.id)`

// QueuedMethods is an SQL query that skips from each method of the kind $1 with queued holds to the next.
const QueuedMethods = `WITH RECURSIVE methods (method) AS (
		SELECT (SELECT method FROM grain_hold WHERE kind = $1 AND queued IS NOT NULL ORDER BY kind, method LIMIT 1)
		UNION ALL
		SELECT (SELECT method FROM grain_hold WHERE kind = $1 AND queued IS NOT NULL AND method > m.method ORDER BY kind, method LIMIT 1)
		FROM methods m WHERE m.method IS NOT NULL
	) SELECT method FROM methods WHERE method IS NOT NULL`

// These SQL queries return the id, wake, queued and HeldReceiver of holds. The first reads $3 queued holds of the
// kind $1 and the method $2 from the time $4 on, and the second some of the kind's other holds.
const (
	QueuedHolds = selectHolds + `method = $2 AND queued >= $4 ORDER BY kind, method, queued LIMIT $3`
	BegunHolds  = selectHolds + `queued IS NULL ORDER BY kind, wake LIMIT 10000`
	selectHolds = `SELECT id, wake, queued, ` + HeldReceiver + ` FROM grain_hold h WHERE kind = $1 AND `
)
