package stablejson

import (
	"reflect"
	"sync"
)

// PerType returns a function that remembers the results of f. It is safe for concurrent use.
func PerType[V any](f func(reflect.Type) V) func(reflect.Type) V {
	var results sync.Map
	return func(t reflect.Type) V {
		v, ok := results.Load(t)
		if !ok {
			v = f(t)
			results.Store(t, v)
		}
		return v.(V)
	}
}
