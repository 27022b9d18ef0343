// Package dashboard serves a live web page for a cluster. It shows the members with their
// epochs and leases, the identities that each one hosts, why identities move, request
// rates, and an event log. It does nothing unless a program sets it up.
//
// Each node has a [Reporter], which records what the node's virtual actors do and
// responds to dashboards on the node's own port. Any node, including a client, can serve
// a [Page], which polls every member's reporter four times a second. The dashboard
// combines what the members report about themselves, and marks those that don't respond.
//
// # Guarantees
//
// Apart from the inspector, the dashboard is read-only, and its cost does not grow with the
// number of identities: each member reports a total and a sample of at most 2,048. The sample
// is chosen by hash, so all members choose the same identities and a dot that moves is an
// identity that moved.
// For a message, the dashboard shows the type, time, duration and outcome, but never the
// content. A slow browser skips updates.
//
// Anything that starts and ends between two polls may be missed. An identity's history
// may be incomplete, because a member's records are lost when it exits, unless the
// dashboard has already fetched them.
//
// # Access control
//
// Without a token, [Page.Listen] accepts only a loopback address, and the dashboard
// rejects requests whose Host header is not a loopback name. This prevents DNS rebinding
// attacks. With a token, the dashboard may listen on any address. People log in once, and
// programs send a bearer token. The dashboard does not allow CORS or framing, and loads
// nothing from other sites. It serves plain HTTP, so put a TLS proxy in front of it for
// remote access.
//
// A reporter responds to anyone who can reach the node's port and presents
// [ReporterConfig.Token], if that is set. Reports are encrypted if package remote uses
// TLS. Identities are listed by name only if [ReporterConfig.Names] is set, but anyone
// who knows an identity can search for it.
//
// # The inspector
//
// With [ReporterConfig.Inspect], the dashboard also has pages that show one identity's state, posted calls
// and timings, list identities, retry or drop posted calls, and pause background work. They require the
// token or, if there is none, a loopback connection.
//
// # Admin commands
//
// A Reporter also runs the commands of package admin, querying the other members as
// needed. See that package for the credentials they require. Draining requires
// [Reporter.OnDrain], and listing warnings requires [Reporter.Log].
//
// # Buttons
//
// The browser requests lab/actions, relative to the dashboard's URL. A program that
// serves that path can add buttons to the page; see the README.
//
// # Goroutines
//
// [Page.Run] starts one goroutine to watch the view and one for each node that it polls,
// and waits for them before returning. [Page.Serve] starts one more for the listener. A
// search or an admin command uses one per member while it runs. A Reporter has no
// goroutines of its own.
package dashboard

// Source layout
//
// This package only documents the API, and delegates to the packages in internal. Each of them imports only those that are listed
// before it. Read the first two, and then command or page. Their package comments give a reading order.
//
//	reporter  records what one node does, in package journal, and reports it
//	survey    calls the reporters of all members, and interprets their replies
//	command   runs the admin commands
//	page      serves the live page and the inspector
//
// Three small packages support them: display formats values, document lays out a result, and work describes the calls of a method.
