// The load generator of bench/etcd/applications.ts and bench/stores/. It runs one workload in rounds: each line on
// standard input starts a round, and a line of JSON reports it. Any failed request ends the program.
package main

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"flag"
	"log"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const maxConnections = 8

var (
	endpoints = flag.String("endpoints", "", "comma-separated URLs of the members")
	caPath    = flag.String("cacert", "", "file with the CA of the members, if they use TLS")
	workers   = flag.Int("workers", 1, "number of concurrent workers")
)

type report struct {
	Operations int     `json:"operations"`
	PerSecond  float64 `json:"perSecond"`
	P50Ms      float64 `json:"p50Ms"`
	P99Ms      float64 `json:"p99Ms"`
}

func main() {
	name := flag.String("workload", "", "name of the workload")
	duration := flag.Duration("round", time.Second, "duration of a round")
	flag.Parse()
	known := workloads
	if *storeKeys > 0 {
		known = storeWorkloads
	}
	prepare, isKnown := known[*name]
	if !isKnown {
		log.Fatalf("unknown workload %q", *name)
	}

	clients := make([]*clientv3.Client, min(*workers, maxConnections))
	for n := range clients {
		clients[n] = must(clientv3.New(clientv3.Config{Endpoints: strings.Split(*endpoints, ","), TLS: tlsConfig()}))
	}
	operations := make([]operation, *workers)
	for n := range operations {
		operations[n] = prepare(clients[n%len(clients)], n)
	}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		check(json.NewEncoder(os.Stdout).Encode(runRound(operations, *duration)))
	}
}

func tlsConfig() *tls.Config {
	if *caPath == "" {
		return nil
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile(*caPath)))
	return &tls.Config{RootCAs: roots}
}

func runRound(operations []operation, duration time.Duration) report {
	start := time.Now()
	byWorker := make([][]float64, len(operations))
	var running sync.WaitGroup
	for n, run := range operations {
		running.Go(func() {
			for len(byWorker[n]) == 0 || time.Since(start) < duration {
				sent := time.Now()
				run()
				byWorker[n] = append(byWorker[n], 1000*time.Since(sent).Seconds())
			}
		})
	}
	running.Wait()
	seconds := time.Since(start).Seconds()
	latenciesMs := slices.Concat(byWorker...)
	slices.Sort(latenciesMs)
	count := len(latenciesMs)
	return report{count, float64(count) / seconds, latenciesMs[count/2], latenciesMs[count*99/100]}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
