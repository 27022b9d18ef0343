package main

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/encoding/protojson"

	pb "github.com/protocluster/workshop/tools/conformance/internal/gen/conformancepb"
)

// infoKey is the header that carries a RequestInfo to the grain, with the caller's metadata and,
// if the caller set a deadline, a timeout of zero. A grain cannot list its headers.
const infoKey = "request-info"

// interceptUnary handles the metadata of a unary call. As in any service behind the gateway, only
// an interceptor can set response headers and trailers.
func interceptUnary(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	if r, ok := request.(interface {
		GetResponseDefinition() *pb.UnaryResponseDefinition
	}); ok {
		want := r.GetResponseDefinition()
		err := errors.Join(grpc.SetHeader(ctx, decode(want.GetResponseHeaders())), grpc.SetTrailer(ctx, decode(want.GetResponseTrailers())))
		if err != nil {
			return nil, err
		}
	}
	return next(address(ctx), request)
}

// interceptStream is like interceptUnary for a stream.
func interceptStream(server any, s grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	return next(server, stream{s})
}

type stream struct{ grpc.ServerStream }

func (s stream) Context() context.Context { return address(s.ServerStream.Context()) }

func (s stream) RecvMsg(request any) error {
	if err := s.ServerStream.RecvMsg(request); err != nil {
		return err
	}
	want := request.(*pb.ServerStreamRequest).GetResponseDefinition()
	s.SetTrailer(decode(want.GetResponseTrailers()))
	return s.SendHeader(decode(want.GetResponseHeaders()))
}

// address adds infoKey to the call's metadata, and an identity, which the suite's clients do not send.
func address(ctx context.Context) context.Context {
	md, _ := metadata.FromIncomingContext(ctx)
	info := &pb.ConformancePayload_RequestInfo{RequestHeaders: encode(md)}
	if _, ok := ctx.Deadline(); ok {
		info.TimeoutMs = new(int64)
	}
	added := metadata.Pairs("grain-identity", rand.Text(), infoKey, protojson.Format(info))
	return metadata.NewIncomingContext(ctx, metadata.Join(md, added))
}

// encode converts md to the suite's form, in which binary values are in base64.
func encode(md metadata.MD) (headers []*pb.Header) {
	for name, values := range md {
		header := &pb.Header{Name: name}
		for _, value := range values {
			if strings.HasSuffix(name, "-bin") {
				value = base64.RawStdEncoding.EncodeToString([]byte(value))
			}
			header.Value = append(header.Value, value)
		}
		headers = append(headers, header)
	}
	return headers
}

// decode is the inverse of encode.
func decode(headers []*pb.Header) metadata.MD {
	md := metadata.MD{}
	for _, header := range headers {
		for _, value := range header.GetValue() {
			if strings.HasSuffix(strings.ToLower(header.GetName()), "-bin") {
				raw, _ := base64.RawStdEncoding.DecodeString(strings.TrimRight(value, "=")) // a wrong value fails its case
				value = string(raw)
			}
			md.Append(header.GetName(), value)
		}
	}
	return md
}
