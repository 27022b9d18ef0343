package examples

import (
	"context"
	"fmt"

	whole "github.com/protocluster/workshop/solutions/chapter4/19_whole"
)

// alone is the environment of a cluster's only member.
type alone struct{ member *whole.Member }

func (*alone) Self() string { return "n1" }

func (*alone) Heartbeat(kinds []string) (whole.View, error) {
	return whole.View{Epoch: 1, Members: map[string][]string{"n1": kinds}}, nil
}

func (a *alone) Send(ctx context.Context, _ string, r whole.Request) (whole.Reply, error) {
	return a.member.Serve(ctx, r), nil
}

type visits int

func (v *visits) Receive(message string) string {
	*v++
	return fmt.Sprint(message, " ", *v)
}

func (*visits) Stop() {}

func Example_wholeCluster() {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	env, newCounter := new(alone), func(whole.Identity) whole.Actor { return new(visits) }

	member, _ := whole.Start(ctx, env, map[string]whole.Kind{"user": newCounter})

	env.member = member

	for _, name := range []string{"123", "123", "456"} {
		reply, _ := member.Call(ctx, whole.Identity{Kind: "user", Name: name}, "visit")
		fmt.Println(name, reply)
	}
	// Output:
	// 123 visit 1
	// 123 visit 2
	// 456 visit 1
}
