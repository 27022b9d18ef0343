//go:build !unix

package daemon

// Halt skips the test, because this system cannot pause processes.
func (d *Daemon) Halt() {
	d.t.Helper()
	d.t.Skip("pausing processes is not supported on this system")
}

// Resume undoes Halt.
func (d *Daemon) Resume() {}
