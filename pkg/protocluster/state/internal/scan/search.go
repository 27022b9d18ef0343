package scan

import (
	"encoding/json"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file helps the stores to read a long inbox, which is the part of the outbox with one receiver. A store first reads the
// start of the inbox. If too many of those messages have to wait, it looks up only the messages of certain senders.

// Senders returns the senders that a store visits for search: those that it names, and those of the deliverable messages at the
// start of the inbox, so that they are found again. There are no duplicates.
func Senders(search *driver.InboxSearch, atStart []driver.Message) []cluster.Identity {
	senders := slices.Clone(search.Senders)
	for i := range atStart {
		senders = append(senders, atStart[i].From)
	}
	slices.SortFunc(senders, compareIdentities)
	return slices.Compact(senders)
}

// JSON returns senders as an argument for SQL: a JSON array with an array of the kind and the identity for each.
func JSON(senders []cluster.Identity) string {
	pairs := make([][2]string, len(senders))
	for i, id := range senders {
		pairs[i] = [2]string{id.Kind, id.Identity}
	}
	text, _ := json.Marshal(pairs) //nolint:errchkjson // strings can always be encoded
	return string(text)
}
