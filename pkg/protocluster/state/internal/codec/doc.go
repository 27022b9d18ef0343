// Package codec encodes states and events as JSON with a version, and checks that they will load as they were saved.
// It implements state.Type, which documents the format.
//
// A state is encoded whole, except for the entries of a state.Map. Storing any small change as a patch would be faster, but plain SQL
// could not read the current state.
//
// # Terms
//
// A type may have a Lift function, which upgrades (upcasts) data of an earlier version, and a Lower function, which converts
// (downcasts) a value to the previous version so that older members can read it. The variants of an interface type are the concrete
// types that it may hold.
//
// # Unknown fields
//
// After a rollback, a state may have fields that its type lacks. They are kept and written back if both of these hold, and
// otherwise the state is refused:
//
//   - They can't be renamed or moved fields, because the data also has every field that the type knows, in each of its structs.
//     The type must therefore omit no field while it is empty. Since the data may lack a whole struct, no other struct may have a
//     field of the same name.
//   - They can't be parted from their value. Their struct has one possible place in the state, because memory doesn't show whether
//     a handler has moved a value, as when it sorts a list. It embeds no other, and no Lower function or UnmarshalJSON method
//     converts it.
//
// The fields belong to their place, as the columns of a row do. They go when the state is erased, or their pointer becomes nil.
// Unless they are zero, a save is refused if their pointer leads to another struct, or if a struct with several nonzero fields has
// become zero, because memory doesn't show whether the handler meant to reset it.
//
// A journal keeps none. Apply would ignore the field of an event, and leave that of a snapshot out of date. The unknown fields of a
// protobuf message in memory have no names, so JSON can't store them, and a value that has any is refused.
//
// # Files
//
//   - codec.go encodes and loads a value, and prepare.go checks one for a save.
//   - new.go makes a Codec, and fields.go refuses the types that would lose a field.
//   - unknown.go and keepable.go implement the rule above.
//   - roundtrip.go checks that a value will load as it was saved. risk.go and skippable.go decide which values need that check, and
//     compare.go and times.go find the differences.
//   - unalias.go and rewrite.go give a value in memory the form that a load would, using the traversal in walk.go and walkplan.go.
//     borrowed.go and memory.go record what they must leave in place. limiter.go limits the cost of looking for forbidden changes.
//   - variants.go handles interface types, maps.go state.Map, emptymaps.go the maps that JSON omits, and snapshot.go a journal's
//     snapshots.
//   - shape.go describes the JSON of a type. record.go compares that between releases, and guess.go uses it on unreadable data.
package codec
