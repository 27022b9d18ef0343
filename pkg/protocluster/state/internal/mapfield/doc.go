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
// An activation keeps each entry as JSON. When a handler asks for one, its [Table] decodes a new value and opens the entry. The
// activation's [Tracker] looks only at the open entries to save a step or to undo it. A step is one run of a handler or continuation.
// Once no continuation can hold the value, the entry becomes JSON again, and so shares no memory with the program.
//
// A change to the value after that would be lost. [Tracker.Audit] finds such changes.
//
// Read table.go first, then tracker.go, difference.go and loan.go. The package starts no goroutines.
package mapfield
