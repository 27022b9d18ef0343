// Package boxoffice is the capstone: a box office that sells each seat once and loses no
// money, whichever member crashes.
package boxoffice

import (
	"time"

	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// Kinds returns the kinds that every member hosts.
func Kinds(env theater.Env) []cluster.Kind {
	shows := theater.NewShowKind(func() theater.ShowGrain { return &show{env: env} },
		state.Keep(env.Store, state.Type[house]{}),
		state.Deduplicate(24*time.Hour),
		state.BatchCommits(),
		cluster.WithIdleTimeout(time.Hour), cluster.WithMaxActive(10_000),
	)
	wallets := theater.NewWalletKind(func() theater.WalletGrain { return &wallet{env: env} },
		state.Keep(env.Store, state.Type[account]{}),
		state.Deduplicate(24*time.Hour),
		cluster.WithIdleTimeout(time.Minute), cluster.WithMaxActive(100_000),
	)
	return []cluster.Kind{shows, wallets, state.Reminders(env.Store)}
}

// Messages returns a value of each Go type that the grains post or send to one another.
func Messages() []any {
	return []any{&expire{}, &pay{}, &charge{}, &settle{}}
}
