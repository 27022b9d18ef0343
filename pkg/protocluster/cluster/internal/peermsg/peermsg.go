// Package peermsg creates the requests that one node sends to the endpoint of another. Two protobuf messages stand for several
// requests each, which differ in the fields that are set. Nodes of different releases exchange them, so their bytes must not change.
//
// The receiving side is peers.Endpoint.
package peermsg

import (
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// A Query asks a member one of the questions below. The reply is a *clusterpb.ContractReply.
type Query = clusterpb.ContractRequest

// GetSchemas asks for the service definitions of the given kinds.
func GetSchemas(kinds []string) *Query { return &Query{Kinds: kinds} }

// GetServableKinds asks which kinds the member could take over, because they have no state store or one that it can reach.
func GetServableKinds() *Query { return &Query{CheckStores: true} }

// GetViewAfter asks for the member's view, if its epoch is greater than the given one, which must not be zero.
func GetViewAfter(epoch uint64) *Query { return &Query{ViewAfter: epoch} }

// GetTime asks what the member's clock shows.
func GetTime() *Query { return &Query{Clock: true} }

// OpenSession asks for a session in which to send one-way messages. It replaces the sender's previous one.
func OpenSession() *Query { return &Query{OpenSession: true} }

// GetFinalAcks asks for the last acknowledgments that a departed member has left for a session.
func GetFinalAcks(session uint64) *Query { return &Query{ReceiptFor: session} }

// GetWait asks which actor the given one is waiting to send to.
func GetWait(grain string) *Query { return &Query{WaitOf: grain} }

// GetStoreIDs asks in which stores the member keeps its kinds. The argument asker is the sender's member ID, or empty on a client.
func GetStoreIDs(asker string) *Query { return &Query{StoreIds: true, Asker: asker} }

// GetCheckedStoreIDs is like GetStoreIDs, but a joining member answers only once it has checked its stores.
func GetCheckedStoreIDs(asker string) *Query {
	return &Query{StoreIds: true, Asker: asker, IfAccepted: true}
}

// A Release is one of the messages below, which the owners of an identity exchange in a handoff. The reply is a *clusterpb.ReleaseReply.
type Release = clusterpb.ReleaseRequest

// ReleaseStrict asks a previous owner to release an actor of a strict kind, which view assigns elsewhere.
func ReleaseStrict(grain string, view sealedview.Stamp) *Release {
	return &Release{Grain: grain, Epoch: view.Epoch, Seal: view.Seal}
}

// RelayStrict asks a member to send ReleaseStrict to the previous owner, and to return its reply.
func RelayStrict(grain string, view sealedview.Stamp, previousOwner *clusterpb.Neighbour) *Release {
	return &Release{Grain: grain, Epoch: view.Epoch, Seal: view.Seal, Others: []*clusterpb.Neighbour{previousOwner}}
}

// DeferredList asks for nothing. It says that the sender has released all that view assigns elsewhere, except for the given actors.
func DeferredList(view sealedview.Stamp, grains []string) *Release {
	return &Release{Epoch: view.Epoch, Seal: view.Seal, Staying: grains}
}

// ReleaseEventual asks a previous owner to release an actor of an eventual kind to the member with the ID newOwner. If the new owner
// insists, because it has waited too long, the actor stops without saving.
func ReleaseEventual(grain, newOwner string, insist bool) *Release {
	return &Release{Grain: grain, Heir: newOwner, Insist: insist}
}

// ReleaseAllEventual is like ReleaseEventual, for all actors that newOwner now owns.
func ReleaseAllEventual(newOwner string) *Release { return &Release{Heir: newOwner} }

// RelayEventual is like request, which is from ReleaseEventual or ReleaseAllEventual, but never insists. The receiver also relays it to
// others, and replies for them too.
func RelayEventual(request *Release, others []*clusterpb.Neighbour) *Release {
	return &Release{Grain: request.GetGrain(), Heir: request.GetHeir(), Others: others}
}
