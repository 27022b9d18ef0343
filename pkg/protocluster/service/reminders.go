package service

import (
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// withReminders completes kinds if they include [state.NamedReminders] but not [state.Reminders]. Join
// then starts no delivery by itself, so the service's own store needs a kind too.
func withReminders(kinds []cluster.Kind, store state.Store) []cluster.Kind {
	reminders := state.Reminders(store)
	switch i := slices.IndexFunc(kinds, func(k cluster.Kind) bool { return k.Name == reminders.Name }); {
	case !slices.ContainsFunc(kinds, deliversReminders), i >= 0 && deliversReminders(kinds[i]):
		return kinds
	case i < 0:
		return append(kinds, reminders)
	}
	return append(kinds, state.NamedReminders("service", store)) // the application has a kind of that name
}

// deliversReminders reports whether k comes from [state.Reminders] or [state.NamedReminders].
func deliversReminders(k cluster.Kind) bool {
	return k.Props != nil && k.Props.Value(inspect.Scheduler{}) != nil
}
