// Runs the parts of etcd's robustness tests that do not start etcd: the traffic against externally managed members, and
// the checker for the client histories.
package main

import (
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"time"

	"go.uber.org/zap"

	"go.etcd.io/etcd/tests/v3/robustness/traffic"
)

const usage = `usage: etcd-tests profiles                              lists the traffic profiles
       etcd-tests traffic PROFILE ENDPOINT,… DIRECTORY  sends traffic until stdin closes, then writes the client histories
       etcd-tests traffic-restored …                    does the same for members that start with data
       etcd-tests check DIRECTORY [DATA-DIRECTORY,…]    checks the histories against etcd's data or DIRECTORY/requests.json
       etcd-tests falsify KIND ENDPOINT                 proxies a member and falsifies responses until stdin closes`

func main() {
	log.SetFlags(0)
	// A timed-out request may or may not have been applied, which doubles the checker's search space. The 200 ms
	// timeout of etcd's tests assumes an idle machine.
	traffic.RequestTimeout = time.Second
	logger := must(zap.NewDevelopment())
	switch args := os.Args[1:]; {
	case len(args) == 1 && args[0] == "profiles":
		for _, profile := range profiles {
			fmt.Println(profile.name)
		}
	case len(args) == 4 && (args[0] == "traffic" || args[0] == "traffic-restored"):
		run := run{
			profile:    must(profileNamed(args[1])),
			endpoints:  strings.Split(args[2], ","),
			directory:  args[3],
			isRestored: args[0] == "traffic-restored",
		}
		check(run.record(logger, endOfInput()))
	case len(args) == 2 && args[0] == "check":
		check(checkHistory(logger, args[1], nil))
	case len(args) == 3 && args[0] == "check":
		check(checkHistory(logger, args[1], strings.Split(args[2], ",")))
	case len(args) == 3 && args[0] == "falsify":
		check(serveFaultyProxy(args[1], args[2], endOfInput()))
	default:
		log.Fatal(usage)
	}
}

// endOfInput also fires when the parent process dies, so no traffic outlives it.
func endOfInput() <-chan struct{} {
	ended := make(chan struct{})
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		close(ended)
	}()
	return ended
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
