// Package upkeep provides helpers shared by the view store providers. A [Keeper]
// periodically renews an entry that would otherwise expire, an [Outage] logs the start
// and end of a series of failures, and a [Pace] rate-limits a polling loop.
//
// Only [Keep] starts a goroutine, and [Keeper.Stop] stops it.
package upkeep
