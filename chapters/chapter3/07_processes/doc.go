// Package processes assembles your solutions from chapter 3 into a remote transport.
//
// Its API is a subset of package remote's, with the same meaning. A program that uses
// only that subset runs on either transport by changing one import:
//
//	import remote "github.com/protocluster/workshop/chapters/chapter3/07_processes"
//
// A [Remote] gives an actor.System a network address and delivers messages to PIDs on
// other nodes. Messages are encoded, framed, and sent through one endpoint
// per node. Replies are matched to requests as in Remote ask. [Remote.Spawn] retries until
// it gets a reply and starts only one actor. [Remote.Do] provides the same
// deduplicated retries for any request to an actor created with [PropsOnce].
//
// The package guarantees what those exercises test. It also notifies a watcher when the
// watched actor stops, or when that actor's node has been silent for Config.DeadAfter.
// README.md describes what package remote provides beyond that.
//
// Each node runs one goroutine to accept connections, one to send heartbeats, one per
// peer, one per incoming connection, and two per request in flight. [Remote.Stop] stops
// them all and waits for them. Until every exercise is implemented, [Ready] and
// [Remote.Start] return a *todo.UnwrittenError.
//
// Start reading at remote.go, followed by deliver.go, receive.go, peer.go, watch.go,
// once.go, letter.go and unfinished.go.
package processes
