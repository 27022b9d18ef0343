package memory

import (
	"bytes"
	"maps"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/mapfield"
)

// This file stores the entries of each state.Map.

// mapRows holds the entries of an identity's maps, by field and key.
type mapRows map[string]map[string][]byte

// applyMaps applies the changes of c to the maps. If erase is set, it first deletes all their entries.
func (e *identityRecord) applyMaps(c *driver.Change, erase bool) {
	if erase {
		clear(e.maps)
	}
	for _, field := range c.ClearedMaps {
		delete(e.maps, field)
	}

	for _, entry := range c.MapEntries {
		if entry.JSON == nil {
			delete(e.maps[entry.Field], entry.Key)
			if len(e.maps[entry.Field]) == 0 {
				delete(e.maps, entry.Field)
			}
			continue
		}

		if e.maps == nil {
			e.maps = make(mapRows)
		}
		if e.maps[entry.Field] == nil {
			e.maps[entry.Field] = make(map[string][]byte)
		}
		e.maps[entry.Field][entry.Key] = bytes.Clone(entry.JSON)
	}
}

// read returns a copy of the record, whose state has the entries of its maps.
func (e *identityRecord) read() driver.Record {
	r := e.Record
	r.State.JSON = bytes.Clone(r.State.JSON)
	if len(e.maps) == 0 {
		return r
	}

	rows := make(mapfield.Rows)
	for field, entries := range e.maps {
		for _, key := range slices.Sorted(maps.Keys(entries)) {
			rows.Add(field, []byte(key), entries[key])
		}
	}
	rows.Join(&r)
	return r
}
