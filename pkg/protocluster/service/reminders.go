package service

import (
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// withReminders returns kinds plus one that delivers the reminders in store, unless they include
// [state.Reminders]. If one of the application's own kinds has that name, it uses another.
func withReminders(kinds []cluster.Kind, store state.Store) []cluster.Kind {
	reminders := state.Reminders(store)
	switch i := slices.IndexFunc(kinds, func(k cluster.Kind) bool { return k.Name == reminders.Name }); {
	case i < 0:
		return append(kinds, reminders)
	case deliversReminders(kinds[i]):
		return kinds
	}
	return append(kinds, state.NamedReminders("service", store))
}

// deliversReminders reports whether k comes from [state.Reminders] or [state.NamedReminders].
func deliversReminders(k cluster.Kind) bool {
	return k.Props != nil && k.Props.Value(inspect.Scheduler{}) != nil
}
