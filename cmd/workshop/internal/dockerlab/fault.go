package dockerlab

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
		return fmt.Errorf("%s %s needs the other side: consul, postgres, client or another member; for example, %q",
			verb, who, l.Command(string(verb), who, "consul"))
	}
	c, err := l.project.container(ctx, who)
	if err != nil {
		return err
	}
	if err := l.fits(verb, c); err != nil {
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
	a.Took, a.Load = time.Since(a.At), l.load()
	return l.files.appendAction(a)
}

// fits returns an error if verb does not apply to the container in its current state.
func (l *Lab) fits(verb Verb, c container) error {
	var first Verb
	switch {
	case verb == Resume && c.State != "paused":
		return fmt.Errorf("%s is %s; only a paused container can be resumed", c.Service, c.State)
	case c.State == "paused" && (verb == Kill || verb == Pause || verb == Restart):
		first = Resume
	case c.State != "paused" && c.State != "running" && verb != Restart:
		first = Restart
	default:
		return nil
	}
	return fmt.Errorf("%s is %s; run %q first", c.Service, c.State, l.Command(string(first), c.Service))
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

// network returns the name of the network that connects the member who to the service with.
func (p *project) network(who, with string) string {
	number := func(name string) string { return strings.TrimPrefix(name, "member-") }
	switch with {
	case "consul":
		return p.name + "_store"
	case database:
		return p.name + "_state"
	case "client":
		return p.name + "_link-" + number(who) + "-client"
	}
	pair := []string{number(who), number(with)}
	slices.Sort(pair)
	return p.name + "_link-" + strings.Join(pair, "-")
}

// cut disconnects a member from the network that it shares with another service. Packets
// in flight are lost.
func (p *project) cut(ctx context.Context, c container, with string) error {
	linked, err := p.linked(ctx, c)
	if err != nil {
		return err
	}
	if !slices.Contains(linked[c.Service], p.network(c.Service, with)) {
		return fmt.Errorf("%s is already partitioned from %s; run %q to reconnect them", c.Service, with, p.advice.command("heal"))
	}
	_, err = p.docker.command(ctx, "network", "disconnect", p.network(c.Service, with), c.ID)
	return err
}

// heal undoes cut, whichever side was disconnected.
func (p *project) heal(ctx context.Context, c container, with string) error {
	ends := []container{c}
	if slices.Contains(Members, with) {
		peer, err := p.container(ctx, with)
		if err != nil {
			return err
		}
		ends = append(ends, peer)
	}
	linked, err := p.linked(ctx, ends...)
	if err != nil {
		return err
	}
	network, done := p.network(c.Service, with), false
	for _, end := range ends {
		if slices.Contains(linked[end.Service], network) {
			continue
		}
		args := []string{"network", "connect"}
		if with != "consul" && with != database {
			args = append(args, "--alias", end.Service+".lab")
		}
		if _, err := p.docker.command(ctx, append(args, network, end.ID)...); err != nil {
			return err
		}
		done = true
	}
	if !done {
		return fmt.Errorf("%s is not partitioned from %s; run %q to list the partitions", c.Service, with, p.advice.command("status"))
	}
	return nil
}

// linked returns the networks that each container is connected to, keyed by service.
func (p *project) linked(ctx context.Context, containers ...container) (map[string][]string, error) {
	if len(containers) == 0 {
		return nil, nil
	}
	const format = `{{index .Config.Labels "com.docker.compose.service"}}{{range $name, $_ := .NetworkSettings.Networks}} {{$name}}{{end}}`
	args := []string{"inspect", "--format", format}
	for _, c := range containers {
		args = append(args, c.ID)
	}
	out, err := p.docker.command(ctx, args...)
	linked := make(map[string][]string)
	for line := range strings.Lines(out) {
		if fields := strings.Fields(line); len(fields) > 0 {
			linked[fields[0]] = fields[1:]
		}
	}
	return linked, err
}

// cuts returns the pairs of services that are currently partitioned.
func (p *project) cuts(ctx context.Context, all map[string]container) ([][2]string, error) {
	var members []container
	for _, name := range Members {
		if c, ok := all[name]; ok {
			members = append(members, c)
		}
	}
	on, err := p.linked(ctx, members...)
	if err != nil {
		return nil, err
	}
	var cuts [][2]string
	for i, a := range Members {
		for _, b := range append(slices.Clone(others), Members[i+1:]...) {
			if b == database && all[b].ID == "" {
				continue // the lab is running without PostgreSQL
			}
			network := p.network(a, b)
			separator := on[a] != nil && !slices.Contains(on[a], network)
			if peer, member := on[b]; member {
				separator = separator || !slices.Contains(peer, network)
			}
			if separator {
				cuts = append(cuts, [2]string{a, b})
			}
		}
	}
	return cuts, nil
}
