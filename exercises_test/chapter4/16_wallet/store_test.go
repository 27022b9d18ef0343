package wallet_test

import (
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
)

// A store holds the wallet's state, and keeps a history from which a failure can be explained.
type store struct {
	mu       sync.Mutex
	data     []byte
	writer   string         // the member that saved data
	revision int            // the number of writes that were applied
	seen     map[string]int // the revision that each member last loaded or saved
	writes   []write
}

// A write is a call to Save that reached the store.
type write struct {
	by, over     string // the members that made this write, and the one before it
	stored, next []byte
	accepted     bool
	stale        bool // the member had not seen stored
	revision     int  // of stored
}

func newStore() *store { return &store{seen: map[string]int{}} }

func (st *store) load(by string) []byte {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.seen[by] = st.revision
	return st.data
}

func (st *store) save(by string, data []byte) (write, error) {
	st.mu.Lock()
	defer st.mu.Unlock()
	w := write{by: by, over: st.writer, stored: st.data, next: data, stale: st.seen[by] != st.revision, revision: st.revision}
	stored, storedErr := decode(w.stored)
	next, nextErr := decode(w.next)
	if err := errors.Join(storedErr, nextErr); err != nil {
		return w, err
	}
	w.accepted = wallet.Accept(stored, next)
	st.writes = append(st.writes, w)
	if !w.accepted {
		return w, wallet.ErrRejected
	}
	st.revision++
	st.data, st.writer, st.seen[by] = data, by, st.revision
	return w, nil
}

// last returns the latest write for which match is true.
func (st *store) last(match func(write) bool) (write, bool) {
	st.mu.Lock()
	defer st.mu.Unlock()
	for _, w := range slices.Backward(st.writes) {
		if match(w) {
			return w, true
		}
	}
	return write{}, false
}

// overwrites reports whether w replaced a state that its member had not seen.
func (w write) overwrites() bool { return w.accepted && w.stale }

// accepts calls Accept with two states that the store has decoded before.
func accepts(stored, next []byte) bool {
	a, _ := decode(stored)
	b, _ := decode(next)
	return wallet.Accept(a, b)
}

// plainID matches the IDs of the ordinary scenarios.
var plainID = regexp.MustCompile(`^([a-z]\d+|audit)$`)

// showID quotes an unusual ID, so that similar ones look different.
func showID(id string) string {
	if plainID.MatchString(id) {
		return id
	}
	return strconv.QuoteToASCII(id)
}

// show formats a stored state like a Go value, and shortens a long one.
func show(data []byte) string {
	const limit = 64
	if len(data) > 4*limit {
		data = slices.Concat(data[:2*limit], data[len(data)-2*limit:])
	}
	text := []rune(strings.ReplaceAll(strings.ReplaceAll(string(data), `"`, ""), ",", " "))
	switch {
	case len(text) == 0:
		return "the zero State"
	case len(text) > limit:
		return string(text[:limit/2]) + "…" + string(text[len(text)-limit/2:])
	}
	return string(text)
}
