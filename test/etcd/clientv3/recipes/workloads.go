package main

import (
	"context"
	"fmt"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	recipe "go.etcd.io/etcd/client/v3/experimental/recipes"
)

type operation func()

var ctx = context.Background()

// A workload prepares one worker, and returns the operation that the worker repeats.
type workload func(client *clientv3.Client, worker int) operation

var workloads = map[string]workload{
	"free-locks": func(client *clientv3.Client, worker int) operation {
		session := must(concurrency.NewSession(client))
		return func() { lockAndUnlock(session, fmt.Sprint("free/", worker)) }
	},
	"new-locks": func(client *clientv3.Client, _ int) operation {
		return func() {
			session := must(concurrency.NewSession(client))
			lockAndUnlock(session, fmt.Sprint("new/", session.Lease()))
			check(session.Close())
		}
	},
	"one-lock": func(client *clientv3.Client, _ int) operation {
		session := must(concurrency.NewSession(client))
		return func() { lockAndUnlock(session, "contended") }
	},
	"queue": func(client *clientv3.Client, _ int) operation {
		putKeys(client, "queue/", 1000, 100)
		queue := recipe.NewQueue(client, "queue")
		return func() {
			check(queue.Enqueue("job"))
			must(queue.Dequeue())
		}
	},
	"list": func(client *clientv3.Client, _ int) operation {
		putKeys(client, "list/", 50, 2000)
		return func() { must(client.Get(ctx, "list/", clientv3.WithPrefix())) }
	},
	// A fixed share of puts gives both systems the same work per operation.
	"hot-get": func(client *clientv3.Client, worker int) operation {
		putKeys(client, "hot/", 1, 4000)
		count := worker
		return func() {
			if count++; count%10 == 0 {
				must(client.Put(ctx, fmt.Sprint("other/", worker), "value"))
			} else {
				must(client.Get(ctx, "hot/0"))
			}
		}
	},
}

func lockAndUnlock(session *concurrency.Session, name string) {
	mutex := concurrency.NewMutex(session, name)
	check(mutex.Lock(ctx))
	check(mutex.Unlock(ctx))
}

func putKeys(client *clientv3.Client, prefix string, count, valueBytes int) {
	var puts []clientv3.Op
	for n := range count {
		puts = append(puts, clientv3.OpPut(fmt.Sprint(prefix, n), strings.Repeat("v", valueBytes)))
		if len(puts) == 50 || n == count-1 {
			must(client.Txn(ctx).Then(puts...).Commit())
			puts = nil
		}
	}
}
