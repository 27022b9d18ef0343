package kubernetes

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/viewstore"
)

// A PermissionError reports that the API server denied an operation. The operation had no
// effect.
type PermissionError struct {
	Address string // the API server's address
	Doing   string // the operation that was denied
	Rule    string // the RBAC rule that the node's service account needs, as one line of YAML
	Err     error  // the error from the API server
}

func (e *PermissionError) Error() string {
	if refused(e.Err, http.StatusUnauthorized) {
		return fmt.Sprintf("kubernetes: %s: %s could not authenticate the node; set TokenFile to a service account "+
			"token, or TLS to a client certificate: %v",
			e.Doing, e.Address, e.Err)
	}
	return fmt.Sprintf("kubernetes: %s: permission denied by %s; give the service account a role with the rule %s: %v",
		e.Doing, e.Address, e.Rule, e.Err)
}

func (e *PermissionError) Unwrap() error { return e.Err }

// Is reports whether target is [cluster.ErrDenied].
func (e *PermissionError) Is(target error) bool { return target == cluster.ErrDenied }

// errUnexpectedResponse reports a response that cannot have come from an API server.
var errUnexpectedResponse = errors.New("the response is not from Kubernetes; check the server's URL and any proxy")

// A statusError is an error response from the API server.
type statusError struct {
	Kind    string `json:"kind"`
	Message string `json:"message"`
	Reason  string `json:"reason"`
	Code    int    `json:"code"`
}

func (e *statusError) Error() string { return fmt.Sprintf("%s (%d %s)", e.Message, e.Code, e.Reason) }

// refused reports whether err is an error response with the given status.
func refused(err error, status int) bool {
	answer, ok := errors.AsType[*statusError](err)
	return ok && answer.Code == status
}

// failed wraps err with the operation, the server's address and a suggested remedy.
func (s *store) failed(doing string, err error) error {
	answer, answered := errors.AsType[*statusError](err)
	lost, unanswered := errors.AsType[*url.Error](err)
	switch {
	case errors.Is(err, cluster.ErrConflict):
		return fmt.Errorf("kubernetes: %s at %s: %w", doing, s.api.server, cluster.ErrConflict)
	case unanswered:
		return fmt.Errorf("kubernetes: %s: no answer from %s%s: %w", doing, s.api.server, hint(err), lost.Err)
	case !answered:
		return fmt.Errorf("kubernetes: %s at %s: %w", doing, s.api.server, err)
	case answer.Code == http.StatusUnauthorized, answer.Code == http.StatusForbidden && strings.Contains(answer.Message, " cannot "):
		return &PermissionError{Address: s.api.server, Doing: doing, Rule: s.rule(), Err: answer}
	case answer.Code == http.StatusRequestEntityTooLarge,
		answer.Code == http.StatusUnprocessableEntity && strings.Contains(answer.Message, "Too long"):
		return fmt.Errorf("kubernetes: %s: %w: the ConfigMap would exceed 1 MiB; use fewer members, or fewer or shorter kind names: %w",
			doing, viewstore.ErrTooLarge, answer)
	}
	return fmt.Errorf("kubernetes: %s at %s: %w", doing, s.api.server, answer)
}

// rule returns the RBAC rule that the node needs.
func (s *store) rule() string {
	verbs := "get, watch, create, patch"
	if s.client {
		verbs = "get, watch"
	}
	return fmt.Sprintf(`{apiGroups: [""], resources: [configmaps], resourceNames: [%s, %s], verbs: [%s]}`, s.view, s.join, verbs)
}

// hint returns advice if err suggests that the server's address is wrong.
func hint(err error) string {
	return viewstore.Hint(err, "is the API server listening there? see Config.Server")
}
