package main

import (
	"log"

	clientv3 "go.etcd.io/etcd/client/v3"
)

type grpcStore struct{ client *clientv3.Client }

func (s grpcStore) get(key string) {
	expect("found keys", len(must(s.client.Get(ctx, key)).Kvs), 1)
}

func (s grpcStore) list(from, to string, limit int) (keys int) {
	var revision int64
	for {
		page := must(s.client.Get(ctx, from, clientv3.WithRange(to), clientv3.WithLimit(int64(limit)), clientv3.WithRev(revision)))
		keys += len(page.Kvs)
		if !page.More {
			return keys
		}
		from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
		if revision == 0 {
			revision = page.Header.Revision
		}
	}
}

func (s grpcStore) put(key, value string) {
	must(s.client.Put(ctx, key, value))
}

func (s grpcStore) putAll(keys []string, value string) {
	var puts []clientv3.Op
	for _, key := range keys {
		puts = append(puts, clientv3.OpPut(key, value))
	}
	must(s.client.Txn(ctx).Then(puts...).Commit())
}

func (s grpcStore) compareAndPut(key string, modRevision int64, value string) int64 {
	isUnchanged := clientv3.Compare(clientv3.ModRevision(key), "=", modRevision)
	response := must(s.client.Txn(ctx).If(isUnchanged).Then(clientv3.OpPut(key, value)).Else(clientv3.OpGet(key)).Commit())
	expect("comparison", response.Succeeded, true)
	return response.Header.Revision
}

func (s grpcStore) deletePrefix(prefix string) int {
	return int(must(s.client.Delete(ctx, prefix, clientv3.WithPrefix())).Deleted)
}

func (s grpcStore) watch(prefix string, onRevision func(int64)) {
	responses := s.client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithCreatedNotify())
	<-responses
	go func() {
		for response := range responses {
			check(response.Err())
			if count := len(response.Events); count > 0 {
				onRevision(response.Events[count-1].Kv.ModRevision)
			}
		}
		log.Fatal("the watch ended")
	}()
}
