//go:build !linux && !darwin

package parent

// Run returns immediately, because parent processes are not supported on this system.
func Run(*Config) {}
