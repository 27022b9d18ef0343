// Package hooks restricts the internal operations of the public packages to this library:
//
//	system.Internal(hooks.Key{}).Kill(pid)
//
// The operations are the methods of the types that the files internal_api*.go of actor and remote declare, and their counterparts in
// cluster.
package hooks

// Key is the argument of each function or method named Internal. Its field keeps code outside the library
// from passing a struct literal instead.
type Key struct{ _ [0]func() }
