package main

import (
	"testing"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
)

func TestTest_NamesMisplacedPointer(t *testing.T) {
	variation(t)
	l := workshop(t)
	const solution = "solutions/chapter9/01_one/receive.go"
	const receive = "package one\n\ntype Deposit struct{}\n\nfunc Receive(m any) {\n\tswitch m.(type) {\n\tcase "
	fixture.Write(t, l.root, solution, receive+"Deposit:\n\t}\n}\n")
	fixture.Write(t, l.root, "chapters/chapter9/01_one/receive.go", receive+"*Deposit:\n\t}\n}\n")
	l.run(1, "", "test").Has("Not implemented yet").Excludes("In your code")
	fixture.Write(t, l.root, one, fixture.Read(t, l.root, "exercises_test/testdata/wrong/chapter9/01_one/example-misconception/one.go"))
	l.run(1, "", "test").Has("In your code:", "receive.go:7 matches *Deposit")
	l.solve()
	l.run(0, "", "test").Excludes("In your code")
}
