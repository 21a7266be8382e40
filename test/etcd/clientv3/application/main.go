// Command application uses a cluster as a typical application does: through one Service, with unmodified etcd clients
// that add no retries. It runs until it is killed, and prints the JSON lines that test/e2e/application.ts reads.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"strconv"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const clientCount = 10

func main() {
	members := flag.Int("members", 3, "number of members behind the Service")
	var leaseSeconds []int
	flag.Func("lease-seconds", "TTL of a lock that each client holds (repeatable)", func(text string) error {
		seconds, err := strconv.Atoi(text)
		leaseSeconds = append(leaseSeconds, seconds)
		return err
	})
	flag.Parse()

	var clients []*client
	for id, etcd := range connectEvenly(*members) {
		client, err := startClient(id, etcd, leaseSeconds)
		if err != nil {
			log.Fatalf("client %d could not acquire its locks: %v", id, err)
		}
		clients = append(clients, client)
	}
	for range time.Tick(time.Second) {
		var all []progress
		for _, client := range clients {
			all = append(all, client.snapshot())
		}
		emit(map[string]any{"kind": "Progress", "clients": all})
	}
}

// connectEvenly gives every member some clients. A Service picks members at random, so a test could otherwise pass
// because it disrupted a member without any.
func connectEvenly(members int) []*clientv3.Client {
	var connected []*clientv3.Client
	clientsByMember := map[uint64]int{}
	for len(connected) < clientCount {
		etcd, member, err := connectToAnyMember()
		switch {
		case err != nil:
			log.Printf("waiting for the Service: %v", err)
			time.Sleep(time.Second)
		case clientsByMember[member] > len(connected)/members:
			etcd.Close()
		default:
			clientsByMember[member]++
			connected = append(connected, etcd)
		}
	}
	return connected
}

func connectToAnyMember() (*clientv3.Client, uint64, error) {
	etcd, err := connect()
	if err != nil {
		return nil, 0, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	response, err := etcd.Get(ctx, keyPrefix, clientv3.WithSerializable())
	if err != nil {
		etcd.Close()
		return nil, 0, err
	}
	return etcd, response.Header.MemberId, nil
}

func emit(event map[string]any) {
	line, err := json.Marshal(event)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(string(line))
}
