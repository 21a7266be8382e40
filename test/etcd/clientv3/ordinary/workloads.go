package main

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// Every host runs an agent, which registers under a lease and watches one service. All agents start at once.
func serviceRegistry(ctx context.Context, endpoints []string, scale int) string {
	const instancesPerService, updates = 50, 3
	hosts := 200 * scale
	serviceOf := func(host int) string { return fmt.Sprintf("/services/%d/", host/instancesPerService) }
	agents := make([]*clientv3.Client, hosts)
	leases := make([]clientv3.LeaseID, hosts)
	watches := make([]<-chan struct{}, hosts)
	inParallel(hosts, hosts, func(host int) {
		agents[host] = connect(endpoints[host%len(endpoints)], host)
		leases[host] = holdLease(ctx, agents[host])
		watches[host] = expectEvents(ctx, agents[host], serviceOf(host), instancesPerService*updates)
	})
	// The updates span more than a TTL, so only keep-alives preserve the keys.
	inParallel(hosts, hosts, func(host int) {
		for range updates {
			must(agents[host].Put(ctx, keyOf(serviceOf(host), host), randomValue(300), clientv3.WithLease(leases[host])))
			must(agents[host].Get(ctx, serviceOf(host), clientv3.WithPrefix()))
			time.Sleep(leaseTTL * time.Second * 2 / 5)
		}
	})
	awaitAll(watches)
	expectKeys(ctx, agents[0], "/services/", hosts)
	return fmt.Sprintf("%d agents registered and watched", hosts)
}

// The endpoint is etcd's gRPC proxy, so the member sees all these applications as one connection.
func behindProxy(ctx context.Context, endpoints []string, scale int) string {
	const watchesEach, updates = 30, 2
	applications := 30 * scale
	inParallel(applications, applications, func(application int) {
		client := connect(endpoints[0], application)
		lease := clientv3.WithLease(holdLease(ctx, client))
		prefixOf := func(n int) string { return fmt.Sprintf("/config/%d/%d/", application, n%watchesEach) }
		// The proxy reports a watch as created before the member has it, so the watch names its first revision.
		next := clientv3.WithRev(must(client.Put(ctx, keyOf("/started/", application), "", lease)).Header.Revision)
		var watches []<-chan struct{}
		for n := range watchesEach {
			watches = append(watches, expectEvents(ctx, client, prefixOf(n), updates, next))
		}
		for n := range watchesEach * updates {
			must(client.Put(ctx, prefixOf(n)+"value", randomValue(2000), lease))
			must(client.Get(ctx, prefixOf(n), clientv3.WithPrefix()))
		}
		awaitAll(watches)
	})
	expectKeys(ctx, connect(endpoints[0], 0), "/config/", applications*watchesEach)
	return fmt.Sprintf("%d applications held %d watches", applications, applications*watchesEach)
}

// Workers contend for locks, while one process renews its leases with KeepAliveOnce, which opens a stream for each call.
func locks(ctx context.Context, endpoints []string, scale int) string {
	const rounds, renewalsEach = 10, 1000
	workers, renewers := 20*scale, 4*scale
	renewing := connect(endpoints[0], 0)
	holders := make([]atomic.Int32, 2*scale)
	inParallel(workers+renewers, workers+renewers, func(n int) {
		if n >= workers {
			lease := must(renewing.Grant(ctx, leaseTTL)).ID
			for range renewalsEach {
				must(renewing.KeepAliveOnce(ctx, lease))
			}
			return
		}
		client := connect(endpoints[n%len(endpoints)], 1+n)
		session := must(concurrency.NewSession(client, concurrency.WithLease(holdLease(ctx, client))))
		lock := n % len(holders)
		mutex := concurrency.NewMutex(session, keyOf("/locks/", lock))
		for range rounds {
			must(0, mutex.Lock(ctx))
			check(holders[lock].Add(1) == 1, "lock %d has two holders", lock)
			must(client.Put(ctx, keyOf("/guarded/", lock), randomValue(100)))
			holders[lock].Add(-1)
			must(0, mutex.Unlock(ctx))
		}
	})
	return fmt.Sprintf("%d locks were acquired, beside %d calls of KeepAliveOnce", workers*rounds, renewers*renewalsEach)
}

// One process loads small keys in transactions, sends bursts of large writes, and then deletes everything.
func bulkImport(ctx context.Context, endpoints []string, scale int) string {
	const txnKeys = 128
	client := connect(endpoints[0], 0)
	lease := holdLease(ctx, connect(endpoints[0], 1))
	small, medium, large := 250*scale, 30*scale, 4*scale
	inParallel(small, 4*scale, func(n int) { putAll(ctx, client, "/import/small/", n*txnKeys, (n+1)*txnKeys, 256) })
	inParallel(medium, medium, func(n int) { putAll(ctx, client, "/import/medium/", n*txnKeys, (n+1)*txnKeys, 1000) })
	inParallel(large, large, func(n int) { must(client.Put(ctx, keyOf("/import/large/", n), randomValue(1_000_000))) })
	keys := (small+medium)*txnKeys + large
	expectKeys(ctx, client, "/import/", keys)
	must(client.Delete(ctx, "/import/", clientv3.WithPrefix()))
	expectKeys(ctx, client, "/import/", 0)
	must(client.KeepAliveOnce(ctx, lease))
	return fmt.Sprintf("%d keys were imported and deleted", keys)
}

// Workers on every member create small prefixes, and then delete them.
func distantMembers(ctx context.Context, endpoints []string, scale int) string {
	const keysEach = 3
	workers := 12 * scale
	prefixes := 20 * workers
	var clients []*clientv3.Client
	for host, endpoint := range endpoints {
		clients = append(clients, connect(endpoint, host))
		holdLease(ctx, clients[host])
	}
	prefixOf := func(n int) string { return keyOf("/jobs/", n) + "/" }
	inParallel(prefixes, workers, func(n int) { putAll(ctx, clients[n%len(clients)], prefixOf(n), 0, keysEach, 200) })
	started := time.Now()
	inParallel(prefixes, workers, func(n int) {
		deleted := must(clients[n%len(clients)].Delete(ctx, prefixOf(n), clientv3.WithPrefix())).Deleted
		check(deleted == keysEach, "%s had %d keys instead of %d", prefixOf(n), deleted, keysEach)
	})
	return fmt.Sprintf("%d workers deleted %.0f prefixes per second", workers, float64(prefixes)/time.Since(started).Seconds())
}
