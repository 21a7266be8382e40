package main

import (
	"context"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// kube-apiserver fills its watch cache with pages of this many objects, whatever their size.
const pageObjects = 10_000

type resource struct {
	prefix      string
	objects     int
	objectBytes int
}

// One kube-apiserver per member starts. Each lists all resources at once, with a connection for each, and then watches.
func apiServerStart(ctx context.Context, endpoints []string, scale int) string {
	resources := []resource{
		{"/registry/secrets/", 15 * scale, 950_000},
		{"/registry/pods/", 1500 * scale, 6000},
		{"/registry/events/", 3000 * scale, 600},
		{"/registry/configmaps/", 200 * scale, 10_000},
	}
	for n := range 60 {
		resources = append(resources, resource{fmt.Sprintf("/registry/resource-%d/", n), 20 * scale, 2000})
	}
	writer := connect(endpoints[0], 0)
	objects := 0
	for _, each := range resources {
		size := min(128, 1+500_000/each.objectBytes)
		inParallel((each.objects+size-1)/size, 4, func(n int) {
			putAll(ctx, writer, each.prefix, n*size, min(each.objects, (n+1)*size), each.objectBytes)
		})
		objects += each.objects
	}

	const updates = 5
	watches := make([]<-chan struct{}, len(endpoints)*len(resources))
	inParallel(len(watches), len(watches), func(n int) {
		server, each := n/len(resources), resources[n%len(resources)]
		client := connect(endpoints[server], 1+server)
		next := clientv3.WithRev(list(ctx, client, each) + 1)
		watches[n] = expectEvents(clientv3.WithRequireLeader(ctx), client, each.prefix, updates, next, clientv3.WithPrevKV())
	})
	inParallel(len(resources)*updates, 16, func(n int) {
		each := resources[n/updates]
		key := keyOf(each.prefix, n%updates)
		revision := must(writer.Get(ctx, key)).Kvs[0].ModRevision
		isUnchanged := clientv3.Compare(clientv3.ModRevision(key), "=", revision)
		must(writer.Txn(ctx).If(isUnchanged).Then(clientv3.OpPut(key, randomValue(each.objectBytes))).Commit())
	})
	awaitAll(watches)
	return fmt.Sprintf("%d servers listed and watched %d objects", len(endpoints), objects)
}

// Lists a resource at one revision, and returns that revision.
func list(ctx context.Context, client *clientv3.Client, listed resource) int64 {
	end := clientv3.WithRange(clientv3.GetPrefixRangeEnd(listed.prefix))
	from, revision, objects := listed.prefix, int64(0), 0
	for {
		page := must(client.Get(ctx, from, end, clientv3.WithLimit(pageObjects), clientv3.WithRev(revision)))
		objects += len(page.Kvs)
		if revision == 0 {
			revision = page.Header.Revision
		}
		if !page.More {
			check(objects == listed.objects, "%s has %d objects instead of %d", listed.prefix, objects, listed.objects)
			return revision
		}
		from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
	}
}
