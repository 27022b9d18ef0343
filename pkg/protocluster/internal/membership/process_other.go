//go:build !linux && !darwin

package membership

// pidScope returns "", because process names are not supported on this system.
func pidScope() string { return "" }

func startTime(int) string { return "" }

func hasExited(int, string) bool { return false }
