package dashboard

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// A result is the output of an admin command. It is marshaled as JSON for -json, and
// otherwise formatted with String.
type result interface{ String() string }

// Ask implements dashboardpb.ReporterServer.
func (s service) Ask(ctx context.Context, request *dashboardpb.AskRequest) (*dashboardpb.AskReply, error) {
	if err := s.r.authenticate(ctx); err != nil {
		return nil, err
	}
	return s.r.answer(ctx, request)
}

func (r *Reporter) answer(ctx context.Context, request *dashboardpb.AskRequest) (*dashboardpb.AskReply, error) {
	a, err := r.run(ctx, request)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(a)
	return &dashboardpb.AskReply{Text: a.String(), Json: text}, err
}

// run runs one admin command.
func (r *Reporter) run(ctx context.Context, request *dashboardpb.AskRequest) (result, error) {
	command, arg, limit := request.GetQuestion(), request.GetAbout(), rowLimit(request.GetLimit())
	switch command {
	case "reminders":
		return r.reminders(ctx, limit)
	case "parked", "messages", "calls":
		return r.messages(ctx, request, command == "parked")
	case "retry", "drop":
		return r.changeCall(ctx, arg, command == "drop")
	case "retry-all", "retry-calls", "drop-calls":
		return r.changeCalls(ctx, request, command == "drop-calls")
	case "pause", "resume":
		return r.changePause(ctx, request, command == "pause")
	case "work":
		return r.listWork(ctx)
	case "pauses":
		return r.listPauses(ctx)
	case "drop-kind":
		return r.dropKind(ctx, request)
	case "inspect", "list", "kinds", "active":
		return r.browse(ctx, request)
	}
	now, end := r.survey(ctx)
	defer end()
	switch command {
	case "members":
		return r.listMembers(now), nil
	case "where":
		return r.where(ctx, now, arg)
	case "drain":
		return r.drain(ctx, now, arg, request.GetDo())
	case "failures":
		return now.failures(ctx), nil
	case "hot":
		return r.hot(ctx, now, limit)
	}
	return nil, status.Errorf(codes.Unimplemented, "this member runs version %s, which has no command %q", version(), command)
}

// browse runs one of the commands that reveal stored data.
func (r *Reporter) browse(ctx context.Context, request *dashboardpb.AskRequest) (result, error) {
	if err := r.authorizeChange(ctx); err != nil {
		return nil, err
	}
	if request.GetQuestion() == "active" {
		return r.active(request), nil
	}
	now, end := r.survey(ctx)
	defer end()
	switch request.GetQuestion() {
	case "inspect":
		return r.inspect(ctx, now, request)
	case "list":
		return r.listIdentities(ctx, now, request)
	}
	return r.listKinds(ctx, now), nil
}

// rowLimit applies the default and the maximum to a requested number of rows.
func rowLimit(requested uint32) int {
	const defaultRows, maxRows = 20, 1000
	return int(min(cmp.Or(requested, defaultRows), maxRows))
}

// where locates an identity and explains why it is there.
func (r *Reporter) where(ctx context.Context, now *snapshot, about string) (result, error) {
	id, err := cluster.ParseIdentity(about)
	if err != nil || len(about) > maxQueryBytes {
		return nil, status.Errorf(codes.InvalidArgument, "invalid identity %.100q; use the form kind/identity, such as user/123", about)
	}
	id.Kind = r.resolve(ctx, id.Kind)
	found, _ := r.locate(ctx, now, id)
	return found, nil
}

func (r *Reporter) locate(ctx context.Context, now *snapshot, id cluster.Identity) (*location, *sighting) {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	seen := now.find(ctx, id)
	file := identityHistory{id: id}
	file.merge(seen.reported, now)
	explain(file.activations, now)
	found := r.newSearchResult(id, file.activations, seen)
	return &location{searchResult: found, Placement: r.describePlacement(ctx, now, id), at: now.At}, seen
}

// describePlacement describes which member placement assigns id to.
func (r *Reporter) describePlacement(ctx context.Context, now *snapshot, id cluster.Identity) string {
	view := r.node.Load().View()
	router, end, ok := r.placement(ctx, view)
	if !ok {
		return ""
	}
	defer end()
	owner, hosted := router.Route(id)
	switch hosts := len(view.Hosts(id.Kind)); {
	case !hosted:
		return fmt.Sprintf("no member that is up hosts kind %s", shorten(id.Kind))
	case hosts == 1:
		return fmt.Sprintf("%s is the only member that hosts kind %s", now.name(owner.Address), shorten(id.Kind))
	default:
		return fmt.Sprintf("%d members host kind %s, and placement assigns this identity to %s",
			hosts, shorten(id.Kind), now.name(owner.Address))
	}
}

// lookupMember returns the member with the given name, address or ID.
func (s *snapshot) lookupMember(name string) (memberInfo, *link, error) {
	var matches []memberInfo
	var names []string
	for _, m := range s.Members {
		names = append(names, m.Name)
		if m.Name == name || m.Address == name || m.ID == name {
			matches = append(matches, m)
		}
	}
	switch len(matches) {
	case 0:
		return memberInfo{}, nil, status.Errorf(codes.NotFound,
			"unknown member %.100q; the members are %s", name, strings.Join(names, ", "))
	case 1:
	default:
		return memberInfo{}, nil, status.Errorf(codes.InvalidArgument,
			"%d members are named %.100q; use the address instead", len(matches), name)
	}
	for _, l := range s.links {
		if l.address == matches[0].Address {
			return matches[0], l, nil
		}
	}
	return memberInfo{}, nil, status.Errorf(codes.Unavailable, "no connection to %s", name)
}

// drain reports where a member's identities would move. If do is true, it also tells the
// member to leave and waits until it has.
func (r *Reporter) drain(ctx context.Context, now *snapshot, name string, do bool) (result, error) {
	m, l, err := now.lookupMember(name)
	if err != nil {
		return nil, err
	}
	if do {
		if err := r.authorizeChange(ctx); err != nil {
			return nil, err
		}
	}
	d := &drainResult{Member: m.Name, Address: m.Address, ID: m.ID, Heirs: []destination{}, Itself: l.self != nil}
	d.Trouble = l.destinations(ctx, d, now)
	if !do {
		return d, nil
	}
	views := r.node.Load()
	if err := l.leave(ctx); err != nil {
		return nil, err
	}
	d.Told = true
	if d.Itself {
		return d, nil // this node is shutting down and must reply first
	}
	began := time.Now()
	for view := range views.Views(ctx) {
		if _, in := view.Member(m.ID); !in {
			d.Left, d.Took = true, time.Since(began).Seconds()
			return d, nil
		}
	}
	return nil, status.Errorf(codes.DeadlineExceeded, "%s is still leaving; its log shows what it is waiting for", m.Name)
}

// authorizeChange returns an error unless the caller may run commands that change the
// cluster or reveal stored data. That requires the token, if one is set. Otherwise it requires a member's
// certificate or, without TLS, a loopback connection.
func (r *Reporter) authorizeChange(ctx context.Context) error {
	node := r.node.Load()
	remote := node.Remote()
	caller, ok := peer.FromContext(ctx)
	switch {
	case ctx.Value(operatorKey{}) != nil:
		return nil
	case remote == nil || !ok:
		return status.Error(codes.Unavailable, "this member is already leaving")
	case r.config.Token != "": // authenticate has already checked it
		return nil
	}
	if _, secure := caller.AuthInfo.(credentials.TLSInfo); !secure {
		if from, err := netip.ParseAddrPort(caller.Addr.String()); err == nil && from.Addr().IsLoopback() {
			return nil
		}
		return status.Errorf(codes.PermissionDenied, "without TLS or a token, this command requires a loopback "+
			"connection, but %s was called from %s; set a dashboard token on every member",
			node.System().Address(), caller.Addr)
	}
	var why error
	for _, m := range node.View().Members {
		if why = remote.Verify(ctx, m.Address); why == nil {
			return nil
		}
	}
	return status.Errorf(codes.PermissionDenied, "this command requires a member's certificate or a token: %v", why)
}

// authorizeNames returns an error unless the caller may list identities by name.
func (r *Reporter) authorizeNames(ctx context.Context) error {
	if r.config.Names {
		return nil
	}
	return r.authorizeChange(ctx)
}

// Heirs implements dashboardpb.ReporterServer.
func (s service) Heirs(ctx context.Context, _ *dashboardpb.HeirsRequest) (*dashboardpb.HeirsReply, error) {
	if err := s.r.authenticate(ctx); err != nil {
		return nil, err
	}
	destinations, ok := s.r.destinations(ctx)
	if !ok {
		return nil, status.Error(codes.Unimplemented, "the member's identity lookup cannot predict placement")
	}
	return &dashboardpb.HeirsReply{Heirs: destinations}, nil
}

// Leave implements dashboardpb.ReporterServer.
func (s service) Leave(ctx context.Context, _ *dashboardpb.LeaveRequest) (*dashboardpb.LeaveReply, error) {
	if err := s.r.authenticate(ctx); err != nil {
		return nil, err
	}
	if err := s.r.authorizeChange(ctx); err != nil {
		return nil, err
	}
	return new(dashboardpb.LeaveReply), s.r.leave()
}

// leave starts the node's shutdown and returns without waiting for it.
func (r *Reporter) leave() error {
	leave := r.leaving.Load()
	if leave == nil {
		return status.Error(codes.FailedPrecondition, "this member's program does not support draining; stop it in the "+
			"usual way, such as with SIGTERM")
	}
	(*leave)()
	return nil
}

// Troubles implements dashboardpb.ReporterServer.
func (s service) Troubles(ctx context.Context, _ *dashboardpb.TroublesRequest) (*dashboardpb.TroublesReply, error) {
	if err := s.r.authenticate(ctx); err != nil {
		return nil, err
	}
	return s.r.recentWarnings(), nil
}

func (r *Reporter) recentWarnings() *dashboardpb.TroublesReply {
	reply := new(dashboardpb.TroublesReply)
	for _, t := range r.warnings.newest() {
		reply.Troubles = append(reply.Troubles, &dashboardpb.Trouble{Age: int64(time.Since(t.at)), Level: t.level.String(), Text: t.text})
	}
	return reply
}
