package dockerlab

import (
	"fmt"
	"time"
)

func seconds(d time.Duration) string { return fmt.Sprintf("%.2f s", d.Seconds()) }

// count returns n followed by the words that agree with it.
func count(n int, singular, plural string) string {
	if n == 1 {
		return "1 " + singular
	}
	return fmt.Sprint(n, " ", plural)
}

func countUsers(n int) string { return count(n, "user", "users") }

// were returns the form of the verb that agrees with n.
func were(n int) string {
	if n == 1 {
		return "was"
	}
	return "were"
}
