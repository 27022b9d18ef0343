//go:build !linux && !darwin

package membership

// realm returns "", because process names are not supported on this system.
func realm() string { return "" }

func began(int) string { return "" }

func hasEnded(int, string) bool { return false }
