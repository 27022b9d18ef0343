//go:build chapter4

package main

import (
	assembled "github.com/protocluster/workshop/chapters/chapter4/11_lab"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// learnersLookup returns the lookup that the learner wrote and a function that adapts kinds to
// it. It is behind a build tag so that unfinished exercises cannot break the normal
// build.
func learnersLookup() (cluster.IdentityLookup, func(cluster.Kind) cluster.Kind, error) {
	lookup := assembled.New()
	return lookup, lookup.Kind, nil
}
