//go:build !unix

package consultest

// Pause skips the test, because this system cannot pause a process.
func (a *Agent) Pause() {
	a.t.Helper()
	a.t.Skip("pausing a process is not supported on this system")
}

// Resume undoes [Agent.Pause].
func (a *Agent) Resume() {}
