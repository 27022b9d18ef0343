package command

import (
	"context"
	"fmt"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// ownDeactivation is the command with which one member makes another deactivate an identity.
const ownDeactivation = "own-deactivation"

// deactivation is the result of the deactivate command.
type deactivation struct {
	Identity string   `json:"identity"`
	Members  []string `json:"members"` // on which it was active
}

// deactivate stops the activation of an identity, and waits until it has stopped.
func (c *Commands) deactivate(ctx context.Context, now *survey.Snapshot, about string) (result, error) {
	if err := c.reporter.AuthorizeChange(ctx); err != nil {
		return nil, err
	}
	id, err := c.parseIdentity(ctx, about)
	if err != nil {
		return nil, err
	}

	where, seen := c.locate(ctx, now, id)
	d := &deactivation{Identity: id.String(), Members: []string{}}
	for i := range where.Stays {
		if a := &where.Stays[i]; a.Lives && a.Seen {
			if err := c.deactivateOn(ctx, now, a.Address, d.Identity); err != nil {
				return nil, err
			}
			d.Members = append(d.Members, a.Name)
		}
	}
	if len(d.Members) == 0 && len(seen.Unasked) > 0 {
		return nil, status.Errorf(codes.FailedPrecondition, "%s may be active on a member that is not responding: %s",
			d.Identity, strings.Join(seen.Unasked, ", "))
	}
	if len(d.Members) == 0 && !c.reporter.IsHosted(id.Kind) {
		return nil, status.Error(codes.NotFound, c.unhosted(id.Kind))
	}
	return d, nil
}

// deactivateOn runs ownDeactivation on the member at address.
func (c *Commands) deactivateOn(ctx context.Context, now *survey.Snapshot, address, identity string) (err error) {
	for _, l := range now.Links {
		switch {
		case l.Address != address:
		case l.IsLocal():
			_, err = c.deactivateHere(ctx, identity)
		default:
			_, err = l.Ask(ctx, &dashboardpb.AskRequest{Command: ownDeactivation, Argument: identity, Apply: true})
		}
	}

	switch name := now.Name(address); {
	case err == nil:
		return nil
	case status.Code(err) == codes.Unimplemented:
		return status.Errorf(codes.FailedPrecondition, "%s is still active on %s, which runs an older version without this command; "+
			"upgrade that member, or drain it", identity, name)
	default:
		return status.Errorf(codes.FailedPrecondition, "%s may still be active on %s: %s", identity, name, status.Convert(err).Message())
	}
}

// deactivateHere runs ownDeactivation on this node.
func (c *Commands) deactivateHere(ctx context.Context, about string) (result, error) {
	if err := c.reporter.AuthorizeChange(ctx); err != nil {
		return nil, err
	}
	id, err := parseSelector(about)
	if err != nil {
		return nil, err
	}

	node := c.reporter.Node()
	node.System().Logger().InfoContext(ctx, "admin: deactivating an identity", "identity", id.String())
	if a := inspect.Of(node).Activations.Load(); a != nil {
		err = (*a).Deactivate(ctx, id)
	}
	return &deactivation{Identity: about}, err
}

func (d *deactivation) String() string {
	name := display.OneLine(d.Identity)
	if len(d.Members) == 0 {
		return name + " is not active.\n"
	}
	return fmt.Sprintf("Deactivated %s on %s. Its next message will load its state again.\n", name, strings.Join(d.Members, " and "))
}
