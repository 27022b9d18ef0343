// Package page serves the live page and the inspector. Package dashboard documents its guarantees and its access control.
//
// [Page.Run] starts one goroutine to watch the view and one for each node that it polls, and waits for them before returning.
// [Page.Serve] starts one more for the listener.
//
// Start with page.go. Then follow the data from the members to a snapshot:
//
//	poller.go    polls one node
//	builder.go  combines the results, using compare.go, moves.go, rates.go and timeline.go for the events and charts
//	snapshot.go  everything that the page shows at one moment
//
// Then follow it to the browser, whose files are in the directory static:
//
//	handler.go   the routes; listen.go has the server, and login.go the sessions
//	stream.go    the updates of the live page
//	plain.go     the page without JavaScript
//	search.go    the search for an identity
//	console.go   the inspector's pages, each of which runs an admin command
package page
