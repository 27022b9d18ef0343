package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
)

var (
	// ErrNoCluster says that the *Cluster is nil, as FromContext's is outside of virtual actors.
	ErrNoCluster = errors.New("cluster: the *Cluster is nil; FromContext has one only for virtual actors: hand others that of their node")
	// ErrNotJoined says that the node has not joined or connected yet.
	ErrNotJoined = errors.New("cluster: not joined; call Join or Connect first")
	// ErrJoined says that the node has joined or connected before.
	ErrJoined = errors.New("cluster: joined already; make another node with New for another part in the cluster")
	// ErrClosed says that the node has left.
	ErrClosed = errors.New("cluster: closed; this node has left")
)

// ErrInvalidIdentity matches the error for an identity that is malformed (see
// [Identity.Validate]) or too long (see [WithMaxIdentityBytes]). It wraps
// [actor.ErrPermanent]: the message was not executed, and a retry would fail too.
var ErrInvalidIdentity = fmt.Errorf("cluster: invalid identity: %w", actor.ErrPermanent)

// invalidIdentityError marks an error as an ErrInvalidIdentity without changing
// its text.
type invalidIdentityError struct{ error }

// invalidIdentity wraps err in an invalidIdentityError, unless err is nil.
func invalidIdentity(err error) error {
	if err == nil {
		return nil
	}
	return invalidIdentityError{err}
}

// Unwrap includes the sentinel because, unlike an Is method, that lets it reach other nodes.
func (e invalidIdentityError) Unwrap() []error { return []error{ErrInvalidIdentity, e.error} }

// ErrStranded says that the provider gave up, so that the node hears no more of the
// members. It does not mend itself: start the node anew. It is what a liveness probe
// looks for in the error of Ready.
var ErrStranded = errors.New("cluster: nothing more is heard of the members; start this node anew")

// strandedError is an ErrStranded that says why.
type strandedError struct{ error }

func (e strandedError) Is(target error) bool { return target == ErrStranded }

func (e strandedError) Unwrap() error { return e.error }

// ErrConflict says that a record has been written since it was read.
var ErrConflict = errors.New("cluster: the view store's record has changed")

// ErrDenied says that the view store does not permit this node what it needs,
// which its error names. Join and Connect end with it at once.
var ErrDenied = errors.New("cluster: the view store refuses this node")

// RequestError says that a virtual actor did not answer, who was tried, when
// and why that failed. Is tells what became of the message: ErrNotDelivered or
// ErrUnknownOutcome of package actor, and context.DeadlineExceeded if the time
// was up.
type RequestError struct {
	ID       Identity
	Tries    int           // how often it was tried
	After    time.Duration // from the first to the end of the last
	Attempts []Attempt     // the last 16 that differ from the one before
	Err      error         // why it ended

	began   time.Time
	unknown bool // a try may have been executed
}

// Attempt is one try, or several in a row that failed in the same way.
type Attempt struct {
	Member      string        // its ID; "" if it was not known where to go
	Address     string        // where it is
	First, Last time.Duration // when the first and last of them ended, since the request began
	Tries       int
	Err         error
}

func (e *RequestError) Error() string {
	what := "was not reached"
	switch {
	case errors.Is(e.Err, context.DeadlineExceeded):
		what = fmt.Sprintf("did not answer within %v", e.After.Round(time.Millisecond))
	case errors.Is(e.Err, actor.ErrUnknownOutcome):
		what = "did not answer"
	}
	return fmt.Sprintf("cluster: %s %s: %v", e.ID.text(), what, e.Err) + attemptsText(e.Attempts, e.Err)
}

// Unwrap returns why the request ended.
func (e *RequestError) Unwrap() error { return e.Err }

// because adds why no further try is made.
func (e *RequestError) because(err error) *RequestError {
	e.After = time.Since(e.began)
	if !errors.Is(e.Err, err) {
		e.Err = fmt.Errorf("%w: %w", err, e.Err)
	}
	return e.final()
}

// final has Err say what became of the message in all tries, of which no further is made.
func (e *RequestError) final() *RequestError {
	if e.unknown && !errors.Is(e.Err, actor.ErrUnknownOutcome) {
		e.Err = &earlierError{e.Err}
	}
	return e
}

// earlierError is why a request ended of which an earlier try may have been executed. It matches
// what the reason matches, except ErrNotDelivered, which is about the last try alone.
type earlierError struct{ err error }

func (e *earlierError) Error() string {
	return "an earlier try may have been executed: " + e.err.Error()
}

func (e *earlierError) Is(target error) bool {
	return target == actor.ErrUnknownOutcome || target != actor.ErrNotDelivered && target != actor.ErrPermanent && errors.Is(e.err, target)
}

func (e *earlierError) As(target any) bool { return errors.As(e.err, target) }

// NoHostError says that no member that is up hosts a kind.
type NoHostError struct {
	ID      Identity
	Members []Member // all of the view, none of which is up and hosts ID.Kind
}

func (e *NoHostError) Error() string {
	hosts := 0
	for _, m := range e.Members {
		if m.Hosts(e.ID.Kind) {
			hosts++
		}
	}
	if hosts > 0 {
		return fmt.Sprintf("cluster: none of the %d members that host kind %q is up: they are leaving, or have yet to join",
			hosts, e.ID.Kind)
	}
	if len(e.Members) == 0 {
		return fmt.Sprintf("cluster: there is no member; start one that hosts kind %q", e.ID.Kind)
	}
	hint := ""
	if e.swapped() {
		hint = fmt.Sprintf("; arguments swapped? %q is a kind, and the kind comes first", e.ID.Identity)
	}
	return fmt.Sprintf("cluster: none of %d members hosts kind %q; add it with WithKinds (or WithClusterKind) on one of them%s",
		len(e.Members), e.ID.Kind, hint)
}

// swapped reports whether the identity is a kind, and the kind is none.
func (e *NoHostError) swapped() bool {
	hosted := func(kind string) bool {
		return slices.ContainsFunc(e.Members, func(m Member) bool { return m.Hosts(kind) })
	}
	return hosted(e.ID.Identity) && !hosted(e.ID.Kind)
}

// Is makes a NoHostError an actor.ErrNotDelivered.
func (e *NoHostError) Is(target error) bool { return target == actor.ErrNotDelivered }

// ActivationError says that the actor of an identity could not be started: its
// producer panicked, or its handler of *Started did, or responded with an error and
// stopped. It gets no *Stopping, so it saves nothing. Nothing was executed; it is
// not retried, because it would most likely fail again. It matches what the
// reason matches, except ErrUnknownOutcome.
type ActivationError struct {
	ID  Identity
	Err error // *actor.PanicError if it happened on this node
}

func (e *ActivationError) Error() string {
	return fmt.Sprintf("cluster: activation of %s failed: %v", e.ID.text(), e.Err)
}

// Is makes an ActivationError an actor.ErrNotDelivered.
func (e *ActivationError) Is(target error) bool {
	return target == actor.ErrNotDelivered || target != actor.ErrUnknownOutcome && errors.Is(e.Err, target)
}

// As finds target in the reason.
func (e *ActivationError) As(target any) bool { return errors.As(e.Err, target) }

// UnansweredError says that a member did not activate an identity when asked:
// it could not be reached in time, or it refused for now.
type UnansweredError struct {
	Member Member
	Err    error
}

func (e *UnansweredError) Error() string {
	return fmt.Sprintf("cluster: member %s at %s did not activate it: %v", e.Member.ID, e.Member.Address, e.Err)
}

// Is makes an UnansweredError an actor.ErrNotDelivered, whatever its reason is:
// to ask again is safe.
func (e *UnansweredError) Is(target error) bool { return target == actor.ErrNotDelivered }

// MovedError says that an identity belongs to another member in a view that
// the asked member has. It is definitely not executed, and is retried.
type MovedError struct {
	ID    Identity
	Owner Member // zero if no member hosts the kind
	Epoch uint64 // of the view that says so
}

func (e *MovedError) Error() string {
	if e.Owner.ID == "" {
		return fmt.Sprintf("cluster: %s has no member to live on in epoch %d", e.ID, e.Epoch)
	}
	return fmt.Sprintf("cluster: %s moved to %s at %s in epoch %d", e.ID, e.Owner.ID, e.Owner.Address, e.Epoch)
}

// Is makes a MovedError an actor.ErrNotDelivered.
func (e *MovedError) Is(target error) bool { return target == actor.ErrNotDelivered }

// FencedError says that a member may not act for an identity at the moment: it
// has no lease, or has yet to hear that all who owned the identity before have
// let go. Nothing was executed, and it is retried.
type FencedError struct {
	ID     Identity
	Member Member
	Epoch  uint64   // of the view that the member goes by; 0 before it has one
	Owing  []string // the IDs of the members that have to let go; none: there is no lease

	claim membership.Claimed
}

func (e *FencedError) Error() string {
	if len(e.Owing) > 0 {
		return fmt.Sprintf("cluster: %s waits on %s, in epoch %d, for %v to let go of it", e.ID.text(), e.Member.Address, e.Epoch, e.Owing)
	}
	return fmt.Sprintf("cluster: %s waits on %s, which has no lease in epoch %d", e.ID.text(), e.Member.Address, e.Epoch)
}

// Is makes a FencedError an actor.ErrNotDelivered.
func (e *FencedError) Is(target error) bool { return target == actor.ErrNotDelivered }

// MixedKindError is Join's, of a member that would host a kind strictly which
// another hosts eventually, or the other way round: one that goes by no lease
// would keep the other from being the only one.
type MixedKindError struct {
	Kind   string
	Strict bool   // here
	Member Member // that does otherwise
}

func (e *MixedKindError) Error() string {
	here, there := "eventual", "strict"
	if e.Strict {
		here, there = there, here
	}
	return fmt.Sprintf("cluster: kind %q is %s here and %s on member %s at %s; give it the same Consistency on all members, and them"+
		" the same lookup; to change it, stop them all first", e.Kind, here, there, e.Member.ID, e.Member.Address)
}
