package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"maps"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	keyPrefix    = "application/"
	callTimeout  = 10 * time.Second
	callInterval = 400 * time.Millisecond
)

type progress struct {
	// Successes counts calls and watch events by operation.
	Successes map[string]int `json:"successes"`
	// Member served the last put or serializable read.
	Member uint64 `json:"member,string"`
	// LastMoveMs is the time from the last write through the previous member to the first response of this one.
	LastMoveMs      int64 `json:"lastMoveMs"`
	LongestPutGapMs int64 `json:"longestPutGapMs"`
}

// A client has one connection, and works on a key that no earlier run has used.
type client struct {
	id   int
	etcd *clientv3.Client
	key  string

	mutex       sync.Mutex
	progress    progress
	putAt       time.Time
	putRevision int64
}

func startClient(id int, etcd *clientv3.Client, leaseSeconds []int) (*client, error) {
	c := &client{id: id, etcd: etcd, key: fmt.Sprintf("%s%d-%d", keyPrefix, id, time.Now().UnixNano())}
	c.progress.Successes = map[string]int{"Put": 0, "Read": 0, "SerializableRead": 0, "Watch": 0}
	for _, seconds := range leaseSeconds {
		if err := c.holdLock(seconds); err != nil {
			return nil, err
		}
	}
	go c.watch()
	go c.repeat("Put", c.put)
	go c.repeat("Read", c.read)
	go c.repeat("SerializableRead", c.readSerializable)
	return c, nil
}

func (c *client) repeat(operation string, call func(context.Context) error) {
	for range time.Tick(callInterval) {
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		c.record(operation, call(ctx))
		cancel()
	}
}

func (c *client) put(ctx context.Context) error {
	response, err := c.etcd.Put(ctx, c.key, "value")
	if err != nil {
		return err
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.noteMember(response.Header.MemberId)
	if !c.putAt.IsZero() {
		c.progress.LongestPutGapMs = max(c.progress.LongestPutGapMs, time.Since(c.putAt).Milliseconds())
	}
	c.putAt, c.putRevision = time.Now(), response.Header.Revision
	return nil
}

func (c *client) read(ctx context.Context) error {
	c.mutex.Lock()
	written := c.putRevision
	c.mutex.Unlock()
	response, err := c.etcd.Get(ctx, c.key)
	if err == nil && written > 0 && (response.Count == 0 || response.Kvs[0].ModRevision < written) {
		log.Fatalf("client %d read %v after it had written revision %d", c.id, response.Kvs, written)
	}
	return err
}

func (c *client) readSerializable(ctx context.Context) error {
	response, err := c.etcd.Get(ctx, c.key, clientv3.WithSerializable())
	if err != nil {
		return err
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.noteMember(response.Header.MemberId)
	return nil
}

// noteMember requires the mutex.
func (c *client) noteMember(member uint64) {
	if member != c.progress.Member && !c.putAt.IsZero() {
		c.progress.LastMoveMs = time.Since(c.putAt).Milliseconds()
	}
	c.progress.Member = member
}

// watch expects every version of the key once. A watch that ends counts as a failure, and the next one continues it.
func (c *client) watch() {
	var revision, version int64
	for {
		ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(context.Background()))
		var cause error
		for response := range c.etcd.Watch(ctx, c.key, clientv3.WithRev(revision+1)) {
			cause = response.Err()
			for _, event := range response.Events {
				if event.Kv.Version != version+1 {
					log.Fatalf("client %d watched version %d after version %d", c.id, event.Kv.Version, version)
				}
				revision, version = event.Kv.ModRevision, event.Kv.Version
				c.record("Watch", nil)
			}
		}
		cancel()
		c.record("Watch", fmt.Errorf("the watch ended: %v", cause))
		time.Sleep(callInterval)
	}
}

// holdLock acquires a lock, and reports if the client gives its lease up or the cluster deletes its key.
func (c *client) holdLock(leaseSeconds int) error {
	session, err := concurrency.NewSession(c.etcd, concurrency.WithTTL(leaseSeconds))
	if err != nil {
		return err
	}
	lock := concurrency.NewMutex(session, fmt.Sprintf("%s/lock-%d", c.key, leaseSeconds))
	if err := lock.Lock(context.Background()); err != nil {
		return err
	}
	deletions := c.etcd.Watch(context.Background(), lock.Key(), clientv3.WithFilterPut())
	go func() {
		select {
		case <-session.Done():
			c.record("Lock", fmt.Errorf("the %d s lease expired", leaseSeconds))
		case response := <-deletions:
			c.record("Lock", errors.Join(fmt.Errorf("the lock with the %d s lease was lost", leaseSeconds), response.Err()))
		}
	}()
	return nil
}

func (c *client) record(operation string, err error) {
	if err != nil {
		emit(map[string]any{"kind": "Failure", "time": time.Now(), "client": c.id, "operation": operation, "error": err.Error()})
		return
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.progress.Successes[operation]++
}

func (c *client) snapshot() progress {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	copied := c.progress
	copied.Successes = maps.Clone(copied.Successes)
	return copied
}
