package wholelab

import (
	"path"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// PartsDir holds the member that is made of the parts, the page of its lab, and the stand-ins.
const PartsDir = "chapters/chapter4/parts"

// A Part is an exercise that the member is made of or hosts, by its name. It also names a scene, and that scene's line.
type Part string

// The parts.
const (
	Kinds     Part = "kinds"
	Placement Part = "placement"
	Lookup    Part = "lookup"
	Lease     Part = "lease"
	Failover  Part = "failover"
	Eviction  Part = "eviction"
	Wiring    Part = "wiring"
	Wallet    Part = "wallet"
)

// Parts lists the parts in the order of the course.
var Parts = []Part{Kinds, Placement, Lookup, Lease, Failover, Eviction, Wiring, Wallet}

// Request is no part, but the scene that follows one request through all of them.
const Request Part = "request"

// A PartScene is a scene of the parts lab, with the program of its members.
type PartScene struct {
	Part     Part
	Programs Programs
}

// The phases of a part's scene. Only Lookup's has the last.
const (
	Join      PhaseName = "join"      // the members start, and get the same view
	WarmUp    PhaseName = "warm-up"   // they wait for their gates, and start some actors
	Trial     PhaseName = "trial"     // they meet what the part is for
	Aftermath PhaseName = "aftermath" // an actor stops, and is called again
)

const (
	// ShortIdle is the idle time in the scenes that wait for an eviction.
	ShortIdle = 2 * time.Second
	// Overdue is the idle time after which an actor counts as never evicted.
	Overdue = ShortIdle + 2*time.Second
	// Regular is a user that is called more often than ShortIdle.
	Regular = "user/regular"
)

// A Player is the code that plays a part.
type Player string

// The players, in the words that the learner sees.
const (
	Yours     Player = "yours"
	StandIn   Player = "stand-in"
	Reference Player = "reference"
)

// A Cast has a player for each part.
type Cast map[Part]Player

// Plan returns the plan that replaces the learner's code with the other players.
func (c Cast) Plan(workshop *course.Course) (*variant.Plan, error) {
	plan := new(variant.Plan)
	for part, player := range c {
		e, err := workshop.Exercise(string(part))
		if err != nil {
			return nil, err
		}

		switch player {
		case StandIn:
			err = plan.Use(e, part.StandInDir())
		case Reference:
			err = plan.Solution(e)
		case Yours:
		}
		if err != nil {
			return nil, err
		}
	}
	return plan, nil
}

// StandInDir returns the directory of p's naive stand-in, relative to the course root.
func (p Part) StandInDir() string { return path.Join(PartsDir, "naive", string(p)) }
