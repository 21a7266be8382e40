// Opens every kind of long-lived call on one member, and reports what an event does to them.
//
//	long-lived AFFECTED_ENDPOINT OTHER_ENDPOINT...
//
// It prints "ready", and waits for its input to close. Then it prints the outcomes as one JSON object.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
)

// Only a call that hangs reaches this limit.
const timeout = time.Minute

const sessionSeconds = 20

var background = context.Background()

// A call opens itself for the application. It returns a function that finds its outcome after the event.
type call func(name string, application, rival *concurrency.Session) func() string

var calls = map[string]call{
	"watch":                watch(background),
	"watch with hasleader": watch(clientv3.WithRequireLeader(background)),
	"session":              keepAlive,
	"Mutex holder":         holder(lockMutex),
	"Mutex waiter":         mutexWaiter,
	"Lock holder":          holder(lockRPC),
	"Lock waiter":          waiter(lockRPC),
	"Campaign":             waiter(campaignRPC),
	"Observe":              observe,
}

func main() {
	endpoints := os.Args[1:]
	application, rival := connect(endpoints[:1]), connect(endpoints[1:])
	checks := map[string]func() string{}
	for name, open := range calls {
		checks[name] = open(name, application, rival)
	}
	// The open calls stay on their connection, and can now fail over.
	application.Client().SetEndpoints(endpoints...)
	connected := map[uint64]bool{}
	eventually(func() (int, error) {
		connected[must(application.Client().Get(background, "ready")).Header.MemberId] = true
		if len(connected) < len(endpoints) {
			return 0, fmt.Errorf("the client has reached only %d of %v", len(connected), endpoints)
		}
		return 0, nil
	})
	fmt.Println("ready")
	must(io.ReadAll(os.Stdin))

	outcomes := map[string]string{}
	var mutex sync.Mutex
	var running sync.WaitGroup
	for name, check := range checks {
		running.Go(func() {
			outcome := check()
			mutex.Lock()
			defer mutex.Unlock()
			outcomes[name] = outcome
		})
	}
	running.Wait()
	fmt.Println(string(must(json.Marshal(outcomes))))
}

func connect(endpoints []string) *concurrency.Session {
	client := must(clientv3.New(clientv3.Config{Endpoints: endpoints, DialTimeout: timeout, Logger: zap.NewNop()}))
	return must(concurrency.NewSession(client, concurrency.WithTTL(sessionSeconds)))
}

// eventually repeats an idempotent step that is not under test, such as a write during the election.
func eventually[T any](step func() (T, error)) T {
	for deadline := time.Now().Add(timeout); ; time.Sleep(20 * time.Millisecond) {
		if result, err := step(); err == nil || time.Now().After(deadline) {
			return must(result, err)
		}
	}
}

func must[T any](result T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return result
}
