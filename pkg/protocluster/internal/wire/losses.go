package wire

// TellLosses does nothing. Delete it together with its call in package remote.
func TellLosses(*Types, func(string)) {}

// CheckRegistered does nothing. Delete it together with its call in package remote.
func CheckRegistered(*Types) {}
