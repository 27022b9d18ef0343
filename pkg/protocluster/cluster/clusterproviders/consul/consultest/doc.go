// Package consultest provides Consul servers for tests.
//
// [Server] is an in-memory fake that can run in a [testing/synctest] bubble. [Start] runs
// a real agent in a separate process, and [StartServers] runs several servers that elect
// a leader. [Link] injects network faults between a node and either kind of server.
// One table of requests and the tests of package consul run against both the fake and a real
// agent, which keeps the fake accurate.
//
// Real agents are stopped when their test ends, along with the goroutines that read their
// logs. The package starts no other goroutines.
package consultest
