package router

import "github.com/protocluster/workshop/pkg/protocluster/actor"

// This file provides Proto.Actor's names for pools and groups. They will remain
// supported.

// NewRoundRobinPool calls [NewPool] with [RoundRobin] routing.
func NewRoundRobinPool(size int, routee *actor.Props) *actor.Props {
	return NewPool(size, RoundRobin, routee)
}

// NewRandomPool calls [NewPool] with [Random] routing.
func NewRandomPool(size int, routee *actor.Props) *actor.Props { return NewPool(size, Random, routee) }

// NewBroadcastPool calls [NewPool] with [ToAll] routing.
func NewBroadcastPool(size int, routee *actor.Props) *actor.Props {
	return NewPool(size, ToAll, routee)
}

// NewConsistentHashPool calls [NewPool] with [ConsistentHash] routing.
func NewConsistentHashPool(size int, routee *actor.Props) *actor.Props {
	return NewPool(size, ConsistentHash, routee)
}

// NewRoundRobinGroup calls [NewGroup] with [RoundRobin] routing.
func NewRoundRobinGroup(routees ...*actor.PID) *actor.Props { return NewGroup(RoundRobin, routees) }

// NewRandomGroup calls [NewGroup] with [Random] routing.
func NewRandomGroup(routees ...*actor.PID) *actor.Props { return NewGroup(Random, routees) }

// NewBroadcastGroup calls [NewGroup] with [ToAll] routing.
func NewBroadcastGroup(routees ...*actor.PID) *actor.Props { return NewGroup(ToAll, routees) }

// NewConsistentHashGroup calls [NewGroup] with [ConsistentHash] routing.
func NewConsistentHashGroup(routees ...*actor.PID) *actor.Props {
	return NewGroup(ConsistentHash, routees)
}
