// Package service is the exercise Service: exposing a virtual actor as a gRPC service.
package service

import (
	"context"

	"google.golang.org/grpc"

	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Generate the Go code for show.proto. "go tool workshop test" and "watch" do this too.
//go:generate go tool workshop generate 4.12

// House is the number of seats in each show.
const House = 100

// Kind returns the kind that members register to host the service theater.Show. Each show
// starts with [House] free seats.
func Kind() (cluster.Kind, error) {
	return cluster.Kind{}, todo.Error("4.12")
}

// Book books seats for a show and returns the number of seats still free. It is for
// programs outside the cluster, which have only the .proto file and conn, a connection to
// a gateway. An error carries the status code that the show returned.
func Book(ctx context.Context, conn grpc.ClientConnInterface, show string, seats int32) (free int32, err error) {
	return 0, todo.Error("4.12")
}
