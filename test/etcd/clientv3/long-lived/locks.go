package main

import (
	"context"
	"errors"
	"fmt"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
)

// All ways to acquire share one key layout.
type acquire func(name string, session *concurrency.Session) error

func lockMutex(name string, session *concurrency.Session) error {
	return concurrency.NewMutex(session, name).Lock(background)
}

func lockRPC(name string, session *concurrency.Session) error {
	request := &v3lockpb.LockRequest{Name: []byte(name), Lease: int64(session.Lease())}
	_, err := v3lockpb.NewLockClient(session.Client().ActiveConnection()).Lock(background, request)
	return err
}

func campaignRPC(name string, session *concurrency.Session) error {
	request := &v3electionpb.CampaignRequest{Name: []byte(name), Lease: int64(session.Lease())}
	_, err := v3electionpb.NewElectionClient(session.Client().ActiveConnection()).Campaign(background, request)
	return err
}

// A holder survives if it still excludes its rival.
func holder(lock acquire) call {
	return func(name string, application, rival *concurrency.Session) func() string {
		must(0, lock(name, application))
		return func() string {
			if tryLock(name, rival) {
				return "loses the lock"
			}
			release(name, application)
			return survives + describeNextClient(name, rival)
		}
	}
}

// A waiter survives if it gets the lock once its rival has released it. After an error, it keeps its lease and gives up.
func waiter(lock acquire) call {
	return func(name string, application, rival *concurrency.Session) func() string {
		must(0, lock(name, rival))
		awaitOutcome := start(func() error { return lock(name, application) })
		eventually(func() (int, error) {
			if must(application.Client().Get(background, entryKey(name, application))).Count == 0 {
				return 0, fmt.Errorf("%s has not joined its queue", name)
			}
			return 0, nil
		})
		return func() string {
			release(name, rival)
			outcome := awaitOutcome()
			if outcome == survives {
				release(name, application)
			}
			return outcome + describeNextClient(name, rival)
		}
	}
}

// A client-side lock waits only once its watch is open.
func mutexWaiter(name string, application, rival *concurrency.Session) func() string {
	client := application.Client()
	opened := make(chan struct{})
	client.Watcher = notifyingWatcher{client.Watcher, sync.OnceFunc(func() { close(opened) })}
	check := waiter(lockMutex)(name, application, rival)
	<-opened
	return check
}

type notifyingWatcher struct {
	clientv3.Watcher
	onOpen func()
}

func (w notifyingWatcher) Watch(ctx context.Context, key string, options ...clientv3.OpOption) clientv3.WatchChan {
	defer w.onOpen()
	return w.Watcher.Watch(ctx, key, options...)
}

func describeNextClient(name string, next *concurrency.Session) string {
	if tryLock(name, next) {
		return ""
	}
	return ", and blocks the next client"
}

func tryLock(name string, session *concurrency.Session) bool {
	return eventually(func() (bool, error) {
		err := concurrency.NewMutex(session, name).TryLock(background)
		if errors.Is(err, concurrency.ErrLocked) {
			return false, nil
		}
		return true, err
	})
}

func release(name string, session *concurrency.Session) {
	eventually(func() (*clientv3.DeleteResponse, error) {
		return session.Client().Delete(background, entryKey(name, session))
	})
}

func entryKey(name string, session *concurrency.Session) string {
	return fmt.Sprintf("%s/%x", name, session.Lease())
}
