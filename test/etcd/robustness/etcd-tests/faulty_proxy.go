package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
)

// faultyProxy is a proxy that falsifies a member's responses, which the checker must detect.
type faultyProxy struct {
	member *grpc.ClientConn
	// falsify returns the response that the client receives, or nil to drop it.
	falsify func(method string, request, answer []byte) []byte
}

var faults = map[string]func() func(method string, request, answer []byte) []byte{
	"stale-read": staleRead,
	"lost-event": lostEvent,
}

// staleRead repeats the first response to each read, like a cache that is never invalidated.
func staleRead() func(method string, request, answer []byte) []byte {
	var answers sync.Map
	return func(method string, request, answer []byte) []byte {
		if method != etcdserverpb.KV_Range_FullMethodName {
			return answer
		}
		first, _ := answers.LoadOrStore(string(request), answer)
		return first.([]byte)
	}
}

// lostEvent hides one revision from all watches. At least one watch runs to the end, so it is certain to have a gap.
func lostEvent() func(method string, request, answer []byte) []byte {
	const lost = 20
	return func(method string, _, answer []byte) []byte {
		var watched etcdserverpb.WatchResponse
		if method != etcdserverpb.Watch_Watch_FullMethodName || proto.Unmarshal(answer, &watched) != nil {
			return answer
		}
		for _, event := range watched.Events {
			if event.Kv.ModRevision == lost {
				return nil
			}
		}
		return answer
	}
}

// serveFaultyProxy prints the proxy's address and serves until `finish`.
func serveFaultyProxy(name, member string, finish <-chan struct{}) error {
	falsify := faults[name]
	if falsify == nil {
		return fmt.Errorf("unknown fault %q", name)
	}
	connection, err := grpc.NewClient(strings.TrimPrefix(member, "http://"), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	proxy := faultyProxy{member: connection, falsify: falsify()}
	server := grpc.NewServer(grpc.ForceServerCodec(bytesCodec{}), grpc.UnknownServiceHandler(proxy.handle))
	go func() {
		<-finish
		server.Stop()
	}()
	fmt.Printf("http://%s\n", listener.Addr())
	return server.Serve(listener)
}

func (l faultyProxy) handle(_ any, client grpc.ServerStream) error {
	method, _ := grpc.MethodFromServerStream(client)
	ctx, cancel := context.WithCancel(client.Context())
	defer cancel()
	if headers, ok := metadata.FromIncomingContext(ctx); ok {
		ctx = metadata.NewOutgoingContext(ctx, headers)
	}
	description := grpc.StreamDesc{ClientStreams: true, ServerStreams: true}
	member, err := l.member.NewStream(ctx, &description, method, grpc.ForceCodec(bytesCodec{}))
	if err != nil {
		return err
	}
	// At least one request precedes any response, and a unary call has only that one.
	var first []byte
	if err := client.RecvMsg(&first); err != nil {
		return err
	}
	if err := member.SendMsg(&first); err != nil {
		return err
	}
	go func() {
		for {
			var request []byte
			if client.RecvMsg(&request) != nil || member.SendMsg(&request) != nil {
				_ = member.CloseSend()
				return
			}
		}
	}()
	for {
		var answer []byte
		if err := member.RecvMsg(&answer); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		falsified := l.falsify(method, first, answer)
		if falsified == nil {
			continue
		}
		if err := client.SendMsg(&falsified); err != nil {
			return err
		}
	}
}

// bytesCodec passes messages through unchanged. It has the name of the encoding that clients and members use.
type bytesCodec struct{}

func (bytesCodec) Name() string                        { return "proto" }
func (bytesCodec) Marshal(message any) ([]byte, error) { return *message.(*[]byte), nil }
func (bytesCodec) Unmarshal(data []byte, message any) error {
	*message.(*[]byte) = slices.Clone(data)
	return nil
}
