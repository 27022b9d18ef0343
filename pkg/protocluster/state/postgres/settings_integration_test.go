//go:build integration

package postgres_test

import (
	"fmt"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

func TestConnectionSettings(t *testing.T) {
	postgrestest.TestSettings(t, func(t *testing.T, url string) (func(), error) {
		t.Helper()
		s, err := postgres.Open(t.Context(), url)
		if err != nil {
			return nil, err
		}
		t.Cleanup(func() { _ = s.Close() })
		view, attempts := storetest.OpenView(t, s), 0
		return func() {
			eventually(t, func() error {
				attempts++
				return s.Save(t.Context(), withEvent(fmt.Sprint(attempts), 0, `1`))
			})
			eventually(t, func() error { return view.Announce(t.Context(), "node", nil) }) // the view has its own pool
		}, nil
	})
}
