package main

import (
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const survives = "survives"

// start runs a blocking step in the background. The returned function waits for its outcome.
func start(step func() error) func() string {
	ended := make(chan error, 1)
	go func() { ended <- step() }()
	return func() string {
		select {
		case err := <-ended:
			return describe(err)
		case <-time.After(timeout):
			return "hangs"
		}
	}
}

func describe(err error) string {
	if err == nil {
		return survives
	}
	failure := status.Convert(err)
	// The text of a transport error has ports, and depends on whether the connection was closed or reset.
	if failure.Code() == codes.Unavailable && !strings.HasPrefix(failure.Message(), "etcdserver:") {
		return "Unavailable: connection lost"
	}
	return fmt.Sprintf("%s: %s", failure.Code(), failure.Message())
}
