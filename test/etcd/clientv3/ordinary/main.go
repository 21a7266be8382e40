// Runs one ordinary workload with etcd's Go client, at a multiple of its usual size. It fails on any refusal,
// disconnection or lost lease, including those that the client would hide by retrying.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

const timeout = 5 * time.Minute

// A workload returns a summary of what it did.
type workload func(ctx context.Context, endpoints []string, scale int) string

var workloads = map[string]workload{
	"apiserver": apiServerStart,
	"registry":  serviceRegistry,
	"proxy":     behindProxy,
	"locks":     locks,
	"import":    bulkImport,
	"distant":   distantMembers,
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 4 || workloads[os.Args[1]] == nil {
		log.Fatal("usage: ordinary WORKLOAD SCALE ENDPOINT,...")
	}
	time.AfterFunc(timeout, func() { log.Fatalf("the workload did not finish within %v", timeout) })
	scale := must(strconv.Atoi(os.Args[2]))
	summary := workloads[os.Args[1]](context.Background(), strings.Split(os.Args[3], ","), scale)
	check(!hasLostConnection.Load(), "the server closed a connection")
	fmt.Println(summary)
}

// Calls job with every number below count, on the given number of goroutines.
func inParallel(count, goroutines int, job func(n int)) {
	var group sync.WaitGroup
	for first := range goroutines {
		group.Go(func() {
			for n := first; n < count; n += goroutines {
				job(n)
			}
		})
	}
	group.Wait()
}

func must[T any](value T, err error) T {
	check(err == nil, "%v", err)
	return value
}

func check(holds bool, format string, args ...any) {
	if !holds {
		log.Fatalf(format, args...)
	}
}
