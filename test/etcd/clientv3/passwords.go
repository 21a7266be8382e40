package main

import (
	"context"
	"errors"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
)

// passwords checks what setting a password does to the watches, keep-alives and lock waits of its user.
func passwords(ctx context.Context, endpoints []string) {
	// With one endpoint, a member has applied a change before it gets the next call.
	endpoints = endpoints[:1]
	anonymous := connect(endpoints)
	defer anonymous.Close()
	for _, name := range []string{"root", "app"} {
		must(anonymous.UserAdd(ctx, name, "old"))
		must(anonymous.UserGrantRole(ctx, name, "root"))
	}
	must(anonymous.AuthEnable(ctx))
	logIn := func(name string) *clientv3.Client {
		return must(clientv3.New(clientv3.Config{Endpoints: endpoints, DialTimeout: 10 * time.Second, Username: name, Password: "old"}))
	}
	root, outdated, updated := logIn("root"), logIn("app"), logIn("app")
	defer root.Close()
	defer outdated.Close()
	defer updated.Close()
	defer root.AuthDisable(ctx)

	watch := func(client *clientv3.Client, key string) clientv3.WatchChan {
		events := client.Watch(ctx, key, clientv3.WithCreatedNotify())
		created := <-events
		check(created.Created && created.Err() == nil, "the watch of %s did not start: %v", key, created.Err())
		return events
	}
	expect := func(events clientv3.WatchChan, value string) {
		answer := <-events
		check(len(answer.Events) == 1 && string(answer.Events[0].Kv.Value) == value, "instead of %q: %v, %v", value, answer.Events, answer.Err())
	}
	ended, idle, resumed := watch(outdated, "passwords/key"), watch(outdated, "passwords/idle"), watch(updated, "passwords/key")
	lease := must(outdated.Grant(ctx, 5)).ID
	renewals := must(outdated.KeepAlive(ctx, lease))
	<-renewals
	lock := func(client *clientv3.Client, lease clientv3.LeaseID) (*v3lockpb.LockResponse, error) {
		request := &v3lockpb.LockRequest{Name: []byte("passwords/lock"), Lease: int64(lease)}
		return v3lockpb.NewLockClient(client.ActiveConnection()).Lock(ctx, request)
	}
	held := must(lock(root, must(root.Grant(ctx, 600)).ID))
	acquired := make(chan error, 1)
	go func() {
		_, err := lock(outdated, lease)
		acquired <- err
	}()
	awaitKeys(ctx, root, "passwords/lock/", 2)

	must(root.UserChangePassword(ctx, "app", "old"))
	must(root.Put(ctx, "passwords/key", "unchanged"))
	expect(ended, "unchanged")
	expect(resumed, "unchanged")

	updated.Password = "new"
	must(root.UserChangePassword(ctx, "app", "new"))
	must(root.Put(ctx, "passwords/key", "changed"))
	expect(resumed, "changed")
	watch(updated, "passwords/later")
	for _, events := range []clientv3.WatchChan{ended, idle} {
		answer := <-events
		check(errors.Is(answer.Err(), rpctypes.ErrAuthFailed), "with the old password, a watch got %v, %v", answer.Events, answer.Err())
	}

	for len(renewals) > 0 {
		<-renewals
	}
	for range 2 {
		check(<-renewals != nil, "the keep-alives ended")
	}
	must(root.Delete(ctx, string(held.Key)))
	err := <-acquired
	check(err == nil, "the wait for the lock failed: %v", err)
}
