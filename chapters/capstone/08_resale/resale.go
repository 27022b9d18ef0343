// Package resale lets the customers of the box office sell their seats to each other.
package resale

import (
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Kinds returns the kinds that every member hosts in addition to those of the box office.
func Kinds(env theater.Env) []cluster.Kind {
	// Add your kinds here. One of them must come from market.NewResaleKind.
	return nil
}

// Messages returns a value of each Go type that the grains post or send to one another.
func Messages() []any {
	// Add your message types here.
	return nil
}
