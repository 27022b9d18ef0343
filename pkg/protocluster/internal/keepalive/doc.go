// Package keepalive provides helpers shared by the view store providers. A [Renewer]
// periodically renews an entry that would otherwise expire, an [Outage] logs the start
// and end of a series of failures, and a [Pace] rate-limits a polling loop.
//
// Only [Start] starts a goroutine, and [Renewer.Stop] stops it.
package keepalive
