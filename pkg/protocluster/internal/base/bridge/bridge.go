// Package bridge restricts the internal operations of an actor system to this library:
//
//	system.Internal(bridge.Key{}).Kill(pid)
//
// The operations are listed in actor/bridge.go.
package bridge

// Key is the argument of actor.System.Internal. Its field keeps code outside the library
// from passing a struct literal instead.
type Key struct{ _ [0]func() }
