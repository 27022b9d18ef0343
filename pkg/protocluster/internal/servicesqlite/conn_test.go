package servicesqlite_test

import (
	"database/sql"
	"reflect"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/servicesqlite"
)

func TestConn_HasTheMethodsOfTheDriver(t *testing.T) {
	connector, err := servicesqlite.InMemory()
	require.NoError(t, err)
	ours, err := connector.Connect(t.Context())
	require.NoError(t, err)
	defer ours.Close()
	plain, err := connector.Driver().Open(":memory:")
	require.NoError(t, err)
	defer plain.Close()
	for m := range reflect.TypeOf(plain).Methods() {
		_, ofMutex := reflect.TypeFor[*sync.Mutex]().MethodByName(m.Name) // the driver embeds its own lock
		_, found := reflect.TypeOf(ours).MethodByName(m.Name)
		assert.True(t, found || ofMutex, "driverConn lacks %s", m.Name)
	}
}

func TestConn_ScansTimestampsIntoStrings(t *testing.T) {
	connector, err := servicesqlite.InMemory()
	require.NoError(t, err)
	db := sql.OpenDB(connector)
	defer db.Close()
	_, err = db.ExecContext(t.Context(), "CREATE TABLE times (at timestamptz)")
	require.NoError(t, err)
	read := func(expression string, value any) (text string) {
		require.NoError(t, db.QueryRowContext(t.Context(), "INSERT INTO times VALUES ($1) RETURNING "+expression, value).Scan(&text))
		return text
	}
	for _, own := range []string{"2030-01-02T03:04:05Z", "2030-01-02T03:04:05.100000Z", "2030-01-02", "infinity", "1893553445", ""} {
		assert.Equal(t, own, read("at", own))
	}
	at := time.Date(2030, 1, 2, 3, 4, 5, 0, time.FixedZone("", 3600))
	assert.Equal(t, "2030-01-02T03:04:05+01:00", read("at", at))
	assert.Equal(t, "2030-01-02T03:04:05+01:00", read("at", "2030-01-02 03:04:05+01"))
	assert.Equal(t, "2030-01-02 03:04:05+01:00", read("CAST(at AS text)", at))
}
