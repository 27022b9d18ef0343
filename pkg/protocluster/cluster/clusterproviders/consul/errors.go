package consul

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/hashicorp/consul/api"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/viewstore"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// A PermissionError reports that Consul's ACL system denied an operation. The operation
// had no effect.
type PermissionError struct {
	Address string // the agent's address
	Doing   string // the operation that was denied
	Rule    string // the ACL rule that the node's token needs
	Err     error  // the error from Consul
}

func (e *PermissionError) Error() string {
	if e.unknownToken() {
		return fmt.Sprintf("consul: %s: the agent at %s does not recognize the token; set a valid one with WithToken, "+
			"WithTokenFile, %s or %s: %v",
			e.Doing, e.Address, api.HTTPTokenEnvName, api.HTTPTokenFileEnvName, e.Err)
	}
	return fmt.Sprintf("consul: %s: permission denied by the agent at %s; give the token the rule %s: %v",
		e.Doing, e.Address, e.Rule, e.Err)
}

func (e *PermissionError) unknownToken() bool {
	return e.Err != nil && strings.Contains(e.Err.Error(), "ACL not found")
}

func (e *PermissionError) Unwrap() error { return e.Err }

// Is reports whether target is [cluster.ErrDenied].
func (e *PermissionError) Is(target error) bool {
	return target == cluster.ErrDenied || target == wire.ErrUnknownToken && e.unknownToken()
}

// errUnexpectedResponse reports a response that cannot have come from Consul.
var errUnexpectedResponse = errors.New("the response is not from Consul; check the address and any proxy")

// primaryDown is the accessor ID in a denial that is due to Consul's down_policy.
const primaryDown = "primary-dc-down"

// A rule is an ACL rule in policy syntax.
type rule string

// failed wraps err with the operation, the agent's address and a suggested remedy. The
// operation requires the ACL rule needs.
func (s *store) failed(doing string, needs rule, err error) error {
	status, answered := errors.AsType[api.StatusError](err)
	lost, unanswered := errors.AsType[*url.Error](err)
	switch {
	case errors.Is(err, cluster.ErrConflict):
		return fmt.Errorf("consul: %s at %s: %w", doing, s.address, cluster.ErrConflict)
	case unanswered:
		return fmt.Errorf("consul: %s: no answer from %s%s: %w", doing, s.address, hint(err), lost.Err)
	case s.strictNames.Load() && strings.Contains(err.Error(), invalidName): // even in a transaction, so no retry can help
		return fmt.Errorf("consul: %s: the agent at %s rejects the key name; give the cluster and its prefix names that have only "+
			"ASCII letters, digits, hyphens and underscores (%w): %w", doing, s.address, cluster.ErrDenied, err)
	case !answered && isDecodeError(err):
		return fmt.Errorf("consul: %s at %s: %w: %w", doing, s.address, errUnexpectedResponse, err)
	case !answered:
		return fmt.Errorf("consul: %s at %s: %w", doing, s.address, err)
	case strings.Contains(status.Body, "Missing node registration"):
		return fmt.Errorf("consul: %s: the agent at %s is not registered in that datacenter; use WithAddress to select "+
			"an agent in the datacenter, or omit WithDatacenter: %w", doing, s.address, bodyError(status))
	case strings.Contains(status.Body, primaryDown): // it is an outage, whatever the status says
		return fmt.Errorf("consul: %s: the agent at %s cannot check the token, because it cannot reach Consul's primary datacenter: %w",
			doing, s.address, bodyError(status))
	case status.Code == http.StatusForbidden || denied(status.Body):
		return &PermissionError{Address: s.address, Doing: doing, Rule: string(needs.orList(status.Body)), Err: bodyError(status)}
	case status.Code == http.StatusRequestEntityTooLarge:
		return fmt.Errorf("consul: %s: %w for %s; raise kv_max_value_size and txn_max_req_len on this agent and the servers: %w",
			doing, viewstore.ErrTooLarge, s.address, bodyError(status))
	}
	return fmt.Errorf("consul: %s: %s returned status %d: %w", doing, s.address, status.Code, bodyError(status))
}

// bodyError returns the response body as an error, truncated to a readable length.
func bodyError(status api.StatusError) error {
	const enough = 500
	if len(status.Body) > enough {
		return errors.New(strings.ToValidUTF8(status.Body[:enough], "") + "…")
	}
	return errors.New(status.Body)
}

// orList returns r, upgraded from "read" to "list" if the error shows that Consul's key
// list policy is enabled.
func (r rule) orList(refusal string) rule {
	if strings.Contains(refusal, "key:list") {
		return rule(strings.Replace(string(r), `"read"`, `"list"`, 1))
	}
	return r
}

// isDecodeError reports whether err came from decoding an unexpected response body.
func isDecodeError(err error) bool {
	_, syntax := errors.AsType[*json.SyntaxError](err)
	_, shape := errors.AsType[*json.UnmarshalTypeError](err)
	return syntax || shape
}

// hint returns advice if err suggests that the address is wrong.
func hint(err error) string {
	return viewstore.Hint(err, "is Consul listening there? see WithAddress and "+api.HTTPAddrEnvName)
}

// denied reports whether text is an ACL error from Consul 1.8 or later.
func denied(text string) bool {
	return strings.Contains(text, "Permission denied") || strings.Contains(text, "ACL not found")
}

// keys returns the rule needed to access the cluster's keys.
func (s *store) keys() rule {
	return rule(fmt.Sprintf("key_prefix %q { policy = %q }", s.folder, s.access))
}

// sessions returns the rule needed to announce a join request.
func (s *store) sessions() rule { return `session_prefix "" { policy = "write" }` }

// serviceRule returns the rule needed to register the named service.
func serviceRule(name string) rule {
	return rule(fmt.Sprintf("service %q { policy = \"write\" }", name))
}
