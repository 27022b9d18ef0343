// Package class implements the commands for a class with an instructor: room, join, hand and leave. Package room has the server
// and its client.
package class
