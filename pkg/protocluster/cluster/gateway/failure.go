package gateway

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// marked reports whether err matches marker. Releases up to v0.4.0 send no markers, so their errors
// are recognized by the texts that those releases write.
func marked(err, marker error, texts ...string) bool {
	unmarked := wire.UnmarkedText(err)
	return errors.Is(err, marker) || slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(unmarked, text) })
}

// storeFailed reports whether err comes from a store call or a query.
func storeFailed(err error) bool {
	if errors.Is(err, grains.ErrDuplicate) || errors.Is(err, grains.ErrInvalidPaging) { // these have the same texts
		return errors.Is(err, wire.ErrStore)
	}
	return marked(err, wire.ErrStore, "state: load ", "state: save ", "state: erase ", "state: query the index ", "state: list kind ")
}

// refused reports whether the store rejected a grain's state, and would do so again.
func refused(err error) bool { return marked(err, wire.ErrRefused, "rejected by the store") }

func unreadable(err error) bool { return marked(err, wire.ErrUnreadable, "stored data is unreadable") }

func activationFailed(err error) bool {
	return marked(err, wire.ErrActivation, "cluster: activation of ")
}

func requestFailed(err error) bool { return marked(err, wire.ErrRequest, "cluster: request to ") }

// private reports whether the text of err may describe the database, stored data or the members.
func private(err error) bool {
	return storeFailed(err) || unreadable(err) || activationFailed(err) || requestFailed(err)
}

// temporary reports whether the cause of a failed activation is likely to pass by itself: the
// store is unreachable, or something that the grain called has timed out or is unavailable.
func temporary(cause error) bool {
	_, panicked := errors.AsType[*actor.PanicError](cause)
	_, deadlocked := errors.AsType[*actor.CycleError](cause)
	switch {
	case panicked, deadlocked, errors.Is(cause, actor.ErrPermanent), refused(cause), unreadable(cause):
		return false
	case storeFailed(cause), errors.Is(cause, context.DeadlineExceeded), errors.Is(cause, context.Canceled):
		return true
	case activationFailed(cause): // another grain could not start, for none of the reasons above
		return false
	}
	return errors.Is(cause, actor.ErrNotDelivered) || errors.Is(cause, actor.ErrUnknownOutcome)
}

// startFailure returns the reason why the called grain could not start, or nil if that is not why the
// call failed.
func startFailure(err error) error {
	activation, ok := errors.AsType[*cluster.ActivationError](err)
	if !ok || !errors.Is(err, actor.ErrNotDelivered) { // a grain's reply may pass on another grain's failure
		return nil
	}
	switch inner := errors.Unwrap(activation.Err); inner.(type) { //nolint:errorlint // deeper ones belong to the grain's error
	case *wire.Error, *actor.PanicError:
		return inner // without the member's address
	}
	return activation.Err
}

// causeOf returns the part of a call's error that concerns the caller: the grain's own error, or what is
// wrong with the request. If there is no such part, it returns err.
func causeOf(err error) error {
	if errors.Is(err, actor.ErrUnknownOutcome) {
		return err
	}
	if cause := startFailure(err); cause != nil {
		return cause
	}
	if reply, ok := errors.AsType[*actor.ReplyError](err); ok {
		return reply.Err
	}
	if overloaded(err) {
		return actor.ErrOverloaded
	}
	if request, ok := errors.AsType[*cluster.RequestError](err); ok && errors.Is(err, actor.ErrPermanent) {
		return request.Err
	}
	return err
}
