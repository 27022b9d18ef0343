// Package mapfield implements state.Map, a field of a state whose entries are saved one by one.
//
// # In the store
//
// Each entry is a row of its own. The state's row has a marker in place of a map that has entries, so a program that expects an ordinary
// map fails to decode it. A store replaces the markers with the entries when it reads a state ([Join]), so every reader sees
// the whole state, and only a save knows of the rows.
//
// A map may also be stored inline, as an ordinary map is. The state's next save then moves it into rows.
//
// # In memory
//
// A handler can change only the entries that it has asked for, so a [Table] records those, and calls them open. An activation's [Tracker]
// looks at no others to save a step or to undo it. A step is one run of a handler or continuation. An entry stays open until its changes
// have been accepted and no continuation is pending, because the handler may hold its pointer until then.
//
// A program can keep the pointer for longer. [Tracker.Audit] finds the changes that it makes in that way.
//
// Read table.go first, then tracker.go, difference.go and close.go. The package starts no goroutines.
package mapfield
