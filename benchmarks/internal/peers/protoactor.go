// Package peers configures other libraries for a fair comparison.
package peers

import (
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"
)

// NewProtoActor returns a protoactor-go actor system with logging disabled.
func NewProtoActor() *actor.ActorSystem {
	logger := slog.New(slog.DiscardHandler)
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return logger }))
}
