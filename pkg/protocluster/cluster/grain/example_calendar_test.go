package grain_test

import (
	"fmt"
	"time"
	_ "time/tzdata"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
)

func ExampleCalendar_Next() {
	now := time.Date(2030, time.March, 1, 8, 0, 0, 0, time.UTC) // 09:00 in Zurich
	fmt.Println(grain.Calendar{Cron: "0 9 1 * *", Zone: "Europe/Zurich"}.Next(now))

	_, err := grain.Calendar{Cron: "0 9 31 2 *", Zone: "UTC"}.Next(now)
	fmt.Println(err)
	// Output:
	// 2030-04-01 07:00:00 +0000 UTC <nil>
	// grain: the cron expression "0 9 31 2 *" matches no date; for the last day of a month, use L
}
