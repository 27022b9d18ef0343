package lab

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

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
		return fmt.Errorf("%s is already partitioned from %s; run \"go tool workshop lab heal\" to reconnect them", c.Service, with)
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
		return fmt.Errorf("%s is not partitioned from %s; run \"go tool workshop lab status\" to list the partitions", c.Service, with)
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
