package postgres

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// This file passes the large states of a batch of saves to the statement of change.go, whose other parameters are arrays. It also
// chooses their compression.
//
// The driver and the server copy an array several times, and need new memory for each copy of a large one. The large states of a
// batch therefore share a parameter of their own. A statement for each would do as well, but the server would then lock the first
// rows while it still receives the others, and a member that vanishes meanwhile would leave them locked.

// minLargeStateBytes is the size from which a state is taken out of the array.
const minLargeStateBytes = 16 << 10

// stateFromEither replaces stateFromArray. It is the state of change number c.n: that in the array, or else its slice of joined, or
// NULL if that is empty. Its operands are the numbers of the parameters offsets and joined. Like a text parameter, the bytes are
// in the connection's encoding.
const stateFromEither = `coalesce(` + stateFromArray + `, nullif(convert_from(substr($%[2]d::bytea,
	($%[1]d::integer[])[c.n] + 1, ($%[1]d::integer[])[c.n + 1] - ($%[1]d::integer[])[c.n]), pg_client_encoding()), ''))`

// largeStates holds the large states of a batch.
type largeStates struct {
	offsets []int32 // the state of call i is joined[offsets[i]:offsets[i+1]], which is empty if it is in the array
	joined  []byte
}

// separateLargeStates returns the array of the states of calls, in which the large ones are null, and those large ones.
// Several calls must be numbered from 1. A single call is left alone, because its statement usually has no arrays.
func separateLargeStates(calls []*saveCall) (array []*string, large largeStates) {
	var parts [][]byte
	array = make([]*string, len(calls))
	large.offsets = make([]int32, len(calls)+1)
	for i, c := range calls {
		json := c.In.State.JSON
		large.offsets[i+1] = large.offsets[i]
		if len(calls) > 1 && len(json) >= minLargeStateBytes {
			parts = append(parts, json)
			large.offsets[i+1] += int32(len(json))
		} else {
			array[i] = jsonOrNull(json)
		}
	}

	large.joined = bytes.Join(parts, nil)
	return array, large
}

// addTo extends a statement of changeWithEffects and its arguments with the large states, if there are any.
func (l largeStates) addTo(statement string, args columns) (string, columns) {
	if len(l.joined) == 0 {
		return statement, args
	}

	// The states come last, because the driver copies its buffer whenever another argument outgrows it.
	state := fmt.Sprintf(stateFromEither, len(args)+1, len(args)+2)
	return strings.Replace(statement, stateFromArray, state, 1), append(args, l.offsets, l.joined)
}

const (
	// selectLZ4 reports whether the server supports lz4 and default_toast_compression is not configured.
	selectLZ4 = `SELECT EXISTS (SELECT FROM pg_settings
		WHERE name = 'default_toast_compression' AND 'lz4' = ANY (enumvals) AND source = 'default')`
	// useLZ4 applies to the rest of the transaction. A column's own method takes precedence.
	useLZ4 = `SELECT set_config('default_toast_compression', 'lz4', true)`
	// compressedFrom is about the size of the smallest row that the server compresses.
	compressedFrom = 2000
)

// checkLZ4 sets s.hasLZ4. With the default method, compressing a large state takes most of the time of its save.
func (s *Store) checkLZ4(ctx context.Context) {
	_ = s.pool.QueryRow(ctx, selectLZ4, pgx.QueryExecModeExec).Scan(&s.hasLZ4) // if the query is denied, lz4 is not used
}

// queueCompression adds useLZ4 to p if batch would gain from it.
func (s *Store) queueCompression(p *pipeline, batch []*saveCall) {
	if s.hasLZ4 && slices.ContainsFunc(batch, func(c *saveCall) bool { return c.In.size() >= compressedFrom }) {
		p.queue(useLZ4)
	}
}
