package remote

import "github.com/protocluster/workshop/pkg/protocluster/internal/wire"

// Errors that explain why a message did not reach its actor. All of them match
// [actor.ErrNotDelivered], and all but ErrUnreachable match [actor.ErrPermanent].
var (
	// ErrUnknownType reports that the sending or receiving node does not know the
	// message's type.
	ErrUnknownType = wire.ErrUnknownType
	// ErrTooLarge reports that the message exceeds the size limit of either node.
	ErrTooLarge = wire.ErrTooLarge
	// ErrMalformed reports that the message could not be encoded or decoded.
	ErrMalformed = wire.ErrMalformed
	// ErrForbidden reports that the receiving node does not allow the operation.
	ErrForbidden = wire.ErrForbidden
	// ErrUnreachable reports that there is no connection to the node.
	ErrUnreachable = wire.ErrUnreachable
)

// ErrReplyLost reports that a request was executed, but its reply could not be delivered
// because it has an unknown type, is too large, could not be encoded, or did not fit in the
// send queue. A retry would execute the request again and, except in the last case, fail in
// the same way. The error is wrapped in an [*actor.ReplyError] and does not match
// [actor.ErrNotDelivered].
var ErrReplyLost = wire.ErrReplyLost

type (
	// An Error is a delivery failure on either node, or an error reply from another node.
	// It has these fields:
	//
	//	Class   error  // a sentinel of this package or of package actor, or nil
	//	Message string // the error text
	Error = wire.Error
	// Bounced is the Message of a dead letter for a message that another node returned.
	// Its only field, Type, is the name of the message's type.
	Bounced = wire.Bounced
)
