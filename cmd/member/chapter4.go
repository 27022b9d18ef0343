//go:build chapter4

package main

import (
	"time"

	eviction "github.com/protocluster/workshop/chapters/chapter4/07_eviction"
	assembled "github.com/protocluster/workshop/chapters/chapter4/11_lab"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// learnersLookup returns the lookup that the learner wrote and a function that adapts kinds to
// it. The learner's code evicts actors after the given idle timeout, unless that is zero. The
// function is behind a build tag so that unfinished exercises cannot break the normal build.
func learnersLookup(idle time.Duration) (cluster.IdentityLookup, func(cluster.Kind) cluster.Kind, error) {
	lookup := assembled.NewWith(assembled.Config{Eviction: eviction.Policy{Idle: idle}})
	adapt := func(k cluster.Kind) cluster.Kind {
		k.IdleTimeout = 0 // the library would otherwise evict what the learner's code misses
		return lookup.Kind(k)
	}
	return lookup, adapt, nil
}
