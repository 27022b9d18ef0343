package wire_test

import (
	"encoding/json"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

type (
	booking struct {
		At      time.Time
		Pointer *time.Time
		List    []time.Time
		Keys    map[time.Time]bool
		Any     any
		Day     day
		hidden  time.Time
	}
	slot struct{ At time.Time }
)

func zurich(t *testing.T) *time.Location {
	t.Helper()
	zone, err := time.LoadLocation("Europe/Zurich")
	require.NoError(t, err)
	return zone
}

func TestGoTypes_KeepTheZoneOfATime(t *testing.T) {
	types := newTypes(t, booking{})
	for _, year := range []int{2030, 1850} { // the offset once had seconds
		at := time.Date(year, 1, 2, 9, 0, 0, 0, zurich(t))
		name, payload, err := types.Encode(booking{at, &at, []time.Time{at}, map[time.Time]bool{at: true}, at, day{at}, at})
		require.NoError(t, err)
		decoded, err := types.Decode(name, payload)
		require.NoError(t, err)

		b := decoded.(booking)
		all := []time.Time{b.At, *b.Pointer, b.List[0], b.Any.(time.Time), b.Day.Time, b.hidden}
		for key := range b.Keys {
			all = append(all, key)
		}
		require.Len(t, all, 7)
		for i, got := range all {
			assert.Equal(t, at.AddDate(0, 6, 0).String(), got.AddDate(0, 6, 0).String(), i)
		}
	}
}

func TestGoTypes_AddOnlyAZoneWithRules(t *testing.T) {
	types, at := newTypes(t, &slot{}), time.Unix(1e9, 0)
	for zone, isAdded := range map[*time.Location]bool{time.UTC: false, at.Location(): false, time.FixedZone("", 3600): false, zurich(t): true} {
		_, payload, err := types.Encode(&slot{at.In(zone)})
		require.NoError(t, err)
		plain, err := json.Marshal(&slot{at.In(zone)})
		require.NoError(t, err)
		assert.JSONEq(t, string(plain), string(payload))
		assert.Equal(t, isAdded, len(payload) > len(plain), zone)
	}
}

func TestGoTypes_RefuseAZoneThatCannotArrive(t *testing.T) {
	types := newTypes(t, slot{}, time.Time{}, &day{})
	at := time.Date(2030, 1, 2, 9, 0, 0, 0, zurich(t))
	for _, message := range []any{at, &day{at}} {
		_, _, err := types.Encode(message)
		require.ErrorContains(t, err, "would lose its zone, Europe/Zurich")
	}

	// This zone changes its offset once, and no other node has it.
	const rules = "TZif\x00...............\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x01\x00\x00\x00\x02" +
		"\x00\x00\x00\x01\x00\x00\x00\x0e\x10\x00\x00M\x00"
	mars, err := time.LoadLocationFromTZData("Mars/Olympus", []byte(rules))
	require.NoError(t, err)
	name, payload, err := types.Encode(slot{at.In(mars)})
	require.NoError(t, err)
	_, err = types.Decode(name, payload)
	require.ErrorIs(t, err, wire.ErrMalformed)
	assert.ErrorContains(t, err, "Mars/Olympus")
}
