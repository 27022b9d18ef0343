package lab

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

// Verb is an action that can be applied to a member or to PostgreSQL.
type Verb string

// The available actions.
const (
	Kill      Verb = "kill"
	Pause     Verb = "pause"
	Resume    Verb = "resume"
	Partition Verb = "partition"
	Heal      Verb = "heal"
	Restart   Verb = "restart"
)

// Verbs lists every valid [Verb].
var Verbs = []Verb{Kill, Pause, Resume, Partition, Heal, Restart}

// others lists the services, apart from members, that a member can be partitioned from.
var others = []string{"consul", database, "client"}

// Do applies verb to the container named who. For [Partition] and [Heal], with names the
// other side. Do returns when Docker has finished or, for [Restart], when the container
// is healthy again.
func (l *Lab) Do(ctx context.Context, verb Verb, who, with string) error {
	if !slices.Contains(Verbs, verb) {
		return fmt.Errorf("unknown action %q; run \"go tool workshop lab\" to list the actions", verb)
	}
	cuts := verb == Partition || verb == Heal
	if !slices.Contains(Members, who) && (cuts || who != database) {
		return fmt.Errorf("no member %q to %s; the members are %s", who, verb, strings.Join(Members, ", "))
	}
	if cuts && (with == who || !slices.Contains(others, with) && !slices.Contains(Members, with)) {
		return fmt.Errorf("%s %s needs the other side: consul, postgres, client or another member; for example, \"go "+
			"tool workshop lab %s %s consul\"",
			verb, who, verb, who)
	}
	c, err := l.project.container(ctx, who)
	if err != nil {
		return err
	}
	if err := fits(verb, c); err != nil {
		return err
	}
	if with == database {
		if _, err := l.project.container(ctx, with); err != nil {
			return err
		}
	}
	a := Action{At: time.Now(), Verb: verb, Who: who}
	switch verb {
	case Kill, Pause:
		_, err = l.project.docker.command(ctx, string(verb), c.ID)
	case Resume:
		_, err = l.project.docker.command(ctx, "unpause", c.ID)
	case Restart:
		err = l.project.restart(ctx, c)
	case Partition:
		a.With = with
		err = l.project.cut(ctx, c, with)
	case Heal:
		a.With = with
		err = l.project.heal(ctx, c, with)
	}
	if err != nil {
		return err
	}
	a.Took = time.Since(a.At)
	return l.files.appendAction(a)
}

// fits returns an error if verb does not apply to the container in its current state.
func fits(verb Verb, c container) error {
	var wrong string
	switch running := c.State == "running"; {
	case verb == Resume && c.State != "paused":
		wrong = "only a paused container can be resumed"
	case (verb == Kill || verb == Pause) && !running:
		wrong = "run \"go tool workshop lab restart\" or \"lab resume\" first"
	case (verb == Partition || verb == Heal) && c.State != "running" && c.State != "paused":
		wrong = "run \"go tool workshop lab restart\" first"
	case verb == Restart && c.State == "paused":
		wrong = "run \"go tool workshop lab resume\" first"
	}
	if wrong == "" {
		return nil
	}
	return fmt.Errorf("%s is %s; %s", c.Service, c.State, wrong)
}

// RestartAll restarts the running members one at a time. It first starts all stopped members
// together, because none of them can become healthy while a majority is missing.
func (l *Lab) RestartAll(ctx context.Context) error {
	all, err := l.project.containers(ctx)
	if err != nil {
		return err
	}
	var stopped, rest []string
	for _, name := range Members {
		if all[name].State == "exited" {
			stopped = append(stopped, name)
		} else {
			rest = append(rest, name)
		}
	}
	errs := make([]error, len(stopped))
	var starting sync.WaitGroup
	for i, name := range stopped {
		starting.Go(func() { errs[i] = l.step(ctx, Restart, name, "") })
	}
	starting.Wait()
	err = errors.Join(errs...)
	for i := 0; err == nil && i < len(rest); i++ {
		err = l.step(ctx, Restart, rest[i], "")
	}
	return err
}
