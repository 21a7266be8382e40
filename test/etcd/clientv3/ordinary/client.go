package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"log"
	"net"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"
)

// The TTL of all leases, in seconds.
const leaseTTL = 10

// Connects from the loopback address of the numbered host. Clients are never closed, so no connection may end.
func connect(endpoint string, host int) *clientv3.Client {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 1, byte(host/250), byte(1+host%250))}}
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		connection, err := dialer.DialContext(ctx, "tcp", address)
		check(err == nil, "host %d could not connect: %v", host, err)
		return connection, nil
	}
	return must(clientv3.New(clientv3.Config{
		Endpoints:   []string{endpoint},
		Logger:      zap.NewNop(),
		DialOptions: []grpc.DialOption{grpc.WithContextDialer(dial), grpc.WithStatsHandler(failureDetector{})},
	}))
}

// Sees every attempt and connection, below the client's retries.
type failureDetector struct{}

type methodKey struct{}

var hasLostConnection atomic.Bool

func (failureDetector) TagRPC(ctx context.Context, info *stats.RPCTagInfo) context.Context {
	return context.WithValue(ctx, methodKey{}, info.FullMethodName)
}

func (failureDetector) HandleRPC(ctx context.Context, event stats.RPCStats) {
	end, isEnd := event.(*stats.End)
	if isEnd && end.Error != nil && end.Error != io.EOF && status.Code(end.Error) != codes.Canceled {
		log.Fatalf("%s failed: %v", ctx.Value(methodKey{}), end.Error)
	}
}

func (failureDetector) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context {
	return ctx
}

func (failureDetector) HandleConn(_ context.Context, event stats.ConnStats) {
	if _, isEnd := event.(*stats.ConnEnd); isEnd {
		// A call that fails on this connection names the cause, so it gets the time to report first.
		time.AfterFunc(time.Second, func() { log.Fatal("the server closed a connection") })
		hasLostConnection.Store(true)
	}
}

// Grants a lease and keeps it alive until the program ends.
func holdLease(ctx context.Context, client *clientv3.Client) clientv3.LeaseID {
	id := must(client.Grant(ctx, leaseTTL)).ID
	renewals := must(client.KeepAlive(ctx, id))
	go func() {
		for range renewals {
		}
		log.Fatalf("lease %x was lost", id)
	}()
	return id
}

// Watches a prefix. The returned channel is closed when the watch has received exactly this many events.
func expectEvents(ctx context.Context, client *clientv3.Client, prefix string, count int, options ...clientv3.OpOption) <-chan struct{} {
	responses := client.Watch(ctx, prefix, append(options, clientv3.WithPrefix(), clientv3.WithCreatedNotify())...)
	created := <-responses
	check(created.Created && created.Err() == nil, "the watch of %s was refused: %v", prefix, created.Err())
	done := make(chan struct{})
	go func() {
		received := 0
		for response := range responses {
			check(response.Err() == nil, "the watch of %s failed: %v", prefix, response.Err())
			received += len(response.Events)
			check(received <= count, "the watch of %s received %d events instead of %d", prefix, received, count)
			if received == count && len(response.Events) > 0 {
				close(done)
			}
		}
		log.Fatalf("the watch of %s ended", prefix)
	}()
	return done
}

func awaitAll(watches []<-chan struct{}) {
	for _, done := range watches {
		<-done
	}
}

// Puts the numbered keys from first up to end in one transaction.
func putAll(ctx context.Context, client *clientv3.Client, prefix string, first, end, valueBytes int) {
	var puts []clientv3.Op
	for n := first; n < end; n++ {
		puts = append(puts, clientv3.OpPut(keyOf(prefix, n), randomValue(valueBytes)))
	}
	must(client.Txn(ctx).Then(puts...).Commit())
}

func expectKeys(ctx context.Context, client *clientv3.Client, prefix string, count int) {
	found := must(client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())).Count
	check(found == int64(count), "%s has %d keys instead of %d", prefix, found, count)
}

func keyOf(prefix string, n int) string {
	return fmt.Sprintf("%s%08d", prefix, n)
}

// The bytes are random, so that compression hides nothing. They affect no outcome.
func randomValue(bytes int) string {
	value := make([]byte, bytes)
	rand.Read(value)
	return string(value)
}
