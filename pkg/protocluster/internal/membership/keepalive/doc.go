// Package keepalive provides helpers shared by the view store providers. A [Renewer]
// periodically renews an entry that would otherwise expire, and a [Registration] also creates,
// replaces and deletes that entry. An [Outage] logs the start and end of a series of
// failures, and a [RateLimiter] rate-limits a polling loop.
//
// Each Renewer has a goroutine, which [Renewer.Stop] stops.
package keepalive
