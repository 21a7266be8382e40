// The workloads of bench/stores/, which fills the store first.
package main

import (
	"encoding/base64"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	// The keys are those of bench/large/store/fill-store.ts.
	keysPrefix = "data/"
	pageKeys   = 500
)

var (
	protocol      = flag.String("protocol", "gRPC", "gRPC or HTTP")
	storeKeys     = flag.Int("keys", 0, "number of keys in the store")
	listedKeys    = flag.Int("listed-keys", 0, "number of keys in a list")
	minValueBytes = flag.Int("min-value", 0, "size of the smallest value")
	maxValueBytes = flag.Int("max-value", 0, "size of the largest value")
)

// The requests that both protocols have.
type store interface {
	get(key string)
	// Returns the number of keys. A limit of 0 requests the largest pages that the protocol has.
	list(from, to string, limit int) int
	put(key, value string)
	putAll(keys []string, value string)
	// Returns the revision of the put.
	compareAndPut(key string, modRevision int64, value string) int64
	// Returns the number of keys.
	deletePrefix(prefix string) int
	// Watches with previous values, and returns as soon as the watch is established.
	watch(prefix string, onRevision func(int64))
}

type storeWorker struct {
	store
	*rand.Rand
	number int
	// For preparations, which are not measured.
	client *clientv3.Client
}

var storeWorkloads = map[string]workload{
	"get": onStore(func(w storeWorker) operation {
		return func() { w.get(keyOf(w.IntN(*storeKeys))) }
	}),
	"list": onStore(func(w storeWorker) operation {
		return func() { w.listFrom(w.randomListStart(), 0) }
	}),
	"put-and-list": onStore(func(w storeWorker) operation {
		return func() {
			start := w.randomListStart()
			w.put(keyOf(start+w.IntN(*listedKeys)), w.randomValue())
			w.listFrom(start, 0)
		}
	}),
	"pages": onStore(func(w storeWorker) operation {
		return func() { w.listFrom(w.randomListStart(), pageKeys) }
	}),
	"same-list": onStore(func(w storeWorker) operation {
		return func() { w.listFrom(0, 0) }
	}),
	// Each worker updates its own share of the keys, and knows their revisions, as kube-apiserver does.
	"compare-and-put": onStore(func(w storeWorker) operation {
		if w.number == 0 {
			w.watch(keysPrefix, watched.advance)
		}
		share := *storeKeys / *workers
		first := w.number * share
		keys := must(w.client.Get(ctx, keyOf(first), clientv3.WithRange(keyOf(first+share)), clientv3.WithKeysOnly())).Kvs
		var revision int64
		return func() {
			kv, previous := keys[w.IntN(share)], revision
			revision = w.compareAndPut(string(kv.Key), kv.ModRevision, w.randomValue())
			kv.ModRevision = revision
			// A watch that fell behind would cost less than it should.
			watched.await(previous)
		}
	}),
	"prefix-delete": onStore(func(w storeWorker) operation {
		return func() {
			prefix := fmt.Sprintf("jobs/%016x/", rand.Uint64())
			w.putAll([]string{prefix + "a", prefix + "b", prefix + "c"}, w.randomValue())
			expect("deleted keys", w.deletePrefix(prefix), 3)
		}
	}),
}

func onStore(prepare func(storeWorker) operation) workload {
	return func(client *clientv3.Client, worker int) operation {
		var requests store = grpcStore{client}
		if *protocol == "HTTP" {
			requests = newHTTPStore()
		}
		return prepare(storeWorker{requests, rand.New(rand.NewPCG(uint64(worker), 0)), worker, client})
	}
}

func (w storeWorker) randomListStart() int {
	return *listedKeys * w.IntN(*storeKeys / *listedKeys)
}

func (w storeWorker) listFrom(start, limit int) {
	expect("listed keys", w.list(keyOf(start), keyOf(start+*listedKeys), limit), *listedKeys)
}

// Random text, which does not compress as a repeated letter would.
var letters = func() string {
	bytes := make([]byte, 1<<20)
	must(rand.NewChaCha8([32]byte{}).Read(bytes))
	return base64.RawURLEncoding.EncodeToString(bytes)
}()

func (w storeWorker) randomValue() string {
	size := *minValueBytes + w.IntN(*maxValueBytes-*minValueBytes+1)
	return letters[w.IntN(len(letters)-size):][:size]
}

func keyOf(n int) string {
	return fmt.Sprintf("%s%09d", keysPrefix, n)
}

func expect[T comparable](what string, actual, expected T) {
	if actual != expected {
		log.Fatalf("%s: got %v instead of %v", what, actual, expected)
	}
}

// The last revision that the watch has delivered.
type watchProgress struct {
	*sync.Cond
	revision int64
}

var watched = &watchProgress{Cond: sync.NewCond(&sync.Mutex{})}

func (p *watchProgress) advance(revision int64) {
	p.L.Lock()
	defer p.L.Unlock()
	p.revision = revision
	p.Broadcast()
}

func (p *watchProgress) await(revision int64) {
	p.L.Lock()
	defer p.L.Unlock()
	for p.revision < revision {
		p.Wait()
	}
}
