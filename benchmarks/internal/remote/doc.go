// Package remote defines the tell and ask workloads between two processes on loopback.
//
// The workloads are in tell.go and ask.go, and receiver.go counts messages on the server
// side. Each contender has its own file. protocluster.go and protoactor.go use actors.
// grpc.go and tcp.go are baselines that batch pending messages in the same way but
// involve no actors.
package remote
