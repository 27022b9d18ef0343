// Package cli gives a command its [App], its flags and its errors.
//
// A command is a function of a context, an App and its arguments. It parses them with [ParseFlags], and returns [ErrFailed] for a
// failure that it has already explained, or a [UsageError] for an invalid command line. Start reading at app.go.
package cli
