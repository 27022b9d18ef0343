package actorpb_test

import (
	"context"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote/actorpb"
)

func Example() {
	system := actor.NewSystem()
	defer func() { _ = system.Shutdown(context.Background()) }()
	pid, err := system.SpawnNamed(actor.PropsFromFunc(func(actor.Context) {}), "worker")
	if err != nil {
		fmt.Println(err)
		return
	}

	field := actorpb.NewPID(system, pid) // goes into a protobuf message
	fmt.Println(field.GetId(), field.AsPID().Equal(pid))
	// Output: worker true
}
