package reminder_test

import (
	"github.com/protocluster/workshop/internal/soak"
)

// scaled returns the size of a test's workload, which is larger in the soak.
func scaled(short, long int) int {
	if !soak.Long() {
		return short
	}
	return long
}
