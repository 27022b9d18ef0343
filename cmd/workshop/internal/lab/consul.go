package lab

import "os"

// ConsulImages returns the names that the lab's Consul image may have, in order of preference.
func ConsulImages() []string {
	i := consulImage()
	if asked := os.Getenv(i.setting); asked != "" {
		return []string{asked}
	}
	return []string{i.pinned, i.substitute}
}
