// Package watch implements the watch command, which runs the tests on every save.
//
// Start reading at watch.go. What to test next is decided in worklist.go. The keys are read in keyboard.go, acted on in keys.go,
// and offered in place of commands in shortcut.go.
// confirm.go checks a pass for data races after it has been shown, and lab.go runs the labs.
package watch
