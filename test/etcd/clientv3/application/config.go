package main

import (
	"os"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

// connect uses the variables of a RaftUser's Secret. docs/kubernetes/connect-an-application.md quotes it.
func connect() (*clientv3.Client, error) {
	reconnect := grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: time.Second}
	reconnect.Backoff.MaxDelay = time.Second
	config := clientv3.Config{
		Endpoints:            strings.Split(os.Getenv("ETCDCTL_ENDPOINTS"), ","),
		Username:             os.Getenv("ETCDCTL_USER"),
		Password:             os.Getenv("ETCDCTL_PASSWORD"),
		DialTimeout:          10 * time.Second,
		DialKeepAliveTime:    10 * time.Second,
		DialKeepAliveTimeout: 5 * time.Second,
		PermitWithoutStream:  true,
		DialOptions:          []grpc.DialOption{grpc.WithConnectParams(reconnect)},
	}
	if ca := os.Getenv("ETCDCTL_CACERT"); ca != "" {
		var err error
		if config.TLS, err = (transport.TLSInfo{TrustedCAFile: ca}).ClientConfig(); err != nil {
			return nil, err
		}
	}
	return clientv3.New(config)
}
