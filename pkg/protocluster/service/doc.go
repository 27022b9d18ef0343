// Package service runs your kinds as a production cluster member. It provides what the member
// command does: flags and environment variables, a provider, a store, TLS, probes, metrics,
// admin commands, a dashboard, gRPC and HTTP gateways, and graceful shutdown. See [Main] and
// its example, and package [github.com/protocluster/workshop/pkg/protocluster] for how to write the kinds.
//
// # Defaults
//
// Without flags, a service keeps its state in a SQLite file in the working directory, and
// listens only on loopback addresses. It serves its typed grains over HTTP and JSON on port
// 8080, or on the next free port. The members of a cluster find each other through their
// database, so copies that use the same file form a cluster, and a virtual actor is never active twice.
//
// A service refuses to start if other machines could reach an unprotected port. The member port
// needs TLS, and -api and -gateway need an authenticator, an authorizer, or client certificates from
// -gateway-ca. The flag -insecure, or [remote.WithInsecure] in [WithRemote], turns these checks off.
//
// The providers consul, etcd and kubernetes are linked only if the program imports their packages:
//
//	import _ "github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
//
// The -api port serves only the grains and the handlers from [WithPublicRoutes]. Probes and metrics
// (-http), the dashboard (-dashboard) and gRPC (-gateway) have their own ports, which are off
// by default. Admin commands use the member port (-address). Run a service with -help to list
// its flags.
//
// # Tables
//
// [DB] returns a database for the service's own tables, such as a history or a report.
//
// # Shutdown
//
// A member that is shutting down reports that it is not ready, and keeps serving for
// -shutdown-delay so that load balancers can notice. It then ends its callers' streams, waits
// up to 5 seconds for other calls, hands off its virtual actors within -drain, and leaves the
// cluster. A lone member first waits for its running posted and scheduled calls, and remains ready
// meanwhile. [Run] waits for the goroutines of its servers before it returns.
package service

// To read the code, start with service.go and run.go. Each group of flags has its own file.
