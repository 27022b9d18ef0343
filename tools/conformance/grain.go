package main

import (
	"context"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	pb "github.com/protocluster/workshop/tools/conformance/internal/gen/conformancepb"
)

// responder is the grain under test. Each call has its own identity, so its methods may block.
type responder struct{}

func (responder) Unary(ctx grain.Context, r *pb.UnaryRequest) (*pb.UnaryResponse, error) {
	payload, err := respond(ctx, r, r.GetResponseDefinition())
	return &pb.UnaryResponse{Payload: payload}, err
}

func (responder) IdempotentUnary(ctx grain.Context, r *pb.IdempotentUnaryRequest) (*pb.IdempotentUnaryResponse, error) {
	payload, err := respond(ctx, r, r.GetResponseDefinition())
	return &pb.IdempotentUnaryResponse{Payload: payload}, err
}

func (responder) ServerStream(ctx grain.Context, r *pb.ServerStreamRequest, stream *grain.Stream[*pb.ServerStreamResponse]) error {
	info, err := describe(ctx, r)
	if err != nil {
		return err
	}
	want := r.GetResponseDefinition()
	go func() { // ends with the stream; messages that the method sent would wait for it to return
		for _, data := range want.GetResponseData() {
			response := &pb.ServerStreamResponse{Payload: &pb.ConformancePayload{Data: data, RequestInfo: info}}
			if !pause(stream.Done(), want.GetResponseDelayMs()) || stream.Send(response) != nil {
				return
			}
			info = nil // only the first response describes the request
		}
		stream.Close(failure(want.GetError(), info))
	}()
	return nil
}

func respond(ctx grain.Context, request proto.Message, want *pb.UnaryResponseDefinition) (*pb.ConformancePayload, error) {
	info, err := describe(ctx, request)
	if err != nil {
		return nil, err
	}
	if !pause(ctx.Done(), want.GetResponseDelayMs()) {
		return nil, context.Cause(ctx)
	}
	return &pb.ConformancePayload{Data: want.GetResponseData(), RequestInfo: info}, failure(want.GetError(), info)
}

// describe returns the request, its headers and its timeout as they reached the grain.
func describe(ctx grain.Context, request proto.Message) (*pb.ConformancePayload_RequestInfo, error) {
	info := new(pb.ConformancePayload_RequestInfo)
	if err := protojson.Unmarshal([]byte(ctx.Header(infoKey)), info); err != nil {
		return nil, err
	}
	if deadline, ok := ctx.Deadline(); ok && info.TimeoutMs != nil { // otherwise it is the cluster's default
		info.TimeoutMs = new(time.Until(deadline).Milliseconds())
	}
	packed, err := anypb.New(request)
	info.Requests = []*anypb.Any{packed}
	return info, err
}

// failure returns the status error that want describes, or nil if want is nil. Unless info is
// nil, it is the last detail.
func failure(want *pb.Error, info *pb.ConformancePayload_RequestInfo) error {
	if want == nil {
		return nil
	}
	s := status.New(codes.Code(want.GetCode()), want.GetMessage()).Proto()
	s.Details = append(s.Details, want.GetDetails()...)
	if info != nil {
		packed, err := anypb.New(info)
		if err != nil {
			return err
		}
		s.Details = append(s.Details, packed)
	}
	return status.ErrorProto(s)
}

// pause waits for ms milliseconds. It returns false if done is closed first.
func pause(done <-chan struct{}, ms uint32) bool {
	select {
	case <-time.After(time.Duration(ms) * time.Millisecond):
		return true
	case <-done:
		return false
	}
}
