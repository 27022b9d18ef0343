// Package boxoffice is the capstone: a box office that sells each seat once and loses no
// money, whichever member crashes. It grows with each stage, and you may add files.
package boxoffice

import (
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Kinds returns the kinds that every member hosts.
func Kinds(env theater.Env) []cluster.Kind {
	// Add your kinds here, starting in the Start stage.
	return nil
}

// Messages returns a value of each Go type that the grains post or send to one another.
func Messages() []any {
	// Replace this only if you define message types of your own. The generated ones need no entry.
	return nil
}
