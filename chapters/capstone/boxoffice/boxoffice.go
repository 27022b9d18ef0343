// Package boxoffice is the capstone: a box office that sells each seat once and loses no
// money, whichever member crashes. It grows with each stage, and you may add files.
package boxoffice

import (
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Kinds returns the kinds that every member hosts.
func Kinds(env theater.Env) []cluster.Kind {
	// Add your kinds here, starting in stage 6.1.
	return nil
}

// Messages returns a value of each Go type that the grains post or send to one another.
func Messages() []any {
	// Add your message types here, starting in stage 6.3.
	return nil
}
