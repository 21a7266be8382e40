package main

import (
	"cmp"
	"context"
	"errors"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
)

// Resuming streams race with the election, so a single one would rarely meet it.
const watchStreams = 100

// A watch survives if it delivers a write that follows the event.
func watch(ctx context.Context) call {
	return func(key string, application, rival *concurrency.Session) func() string {
		var watches []clientv3.WatchChan
		for range watchStreams {
			watches = append(watches, clientv3.NewWatcher(application.Client()).Watch(ctx, key))
		}
		outcome := start(func() error {
			for _, responses := range watches {
				if response := <-responses; len(response.Events) == 0 {
					return cmp.Or(response.Err(), errors.New("watch closed"))
				}
			}
			return nil
		})
		return func() string {
			eventually(func() (*clientv3.PutResponse, error) { return rival.Client().Put(background, key, "") })
			return outcome()
		}
	}
}

// A session survives if its lease is renewed after the event.
func keepAlive(_ string, application, _ *concurrency.Session) func() string {
	return func() string {
		// This joins the session's stream, and sends no renewal of its own.
		renewals := must(application.Client().KeepAlive(background, application.Lease()))
		return start(func() error {
			renewal := <-renewals
			if renewal == nil || application.Ctx().Err() != nil {
				return errors.New("session expired")
			}
			return nil
		})()
	}
}

// An Observe RPC survives if it delivers a proclamation that follows the event.
func observe(name string, application, rival *concurrency.Session) func() string {
	election := concurrency.NewElection(rival, name)
	must(0, election.Campaign(background, "before"))
	service := v3electionpb.NewElectionClient(application.Client().ActiveConnection())
	leaders := must(service.Observe(background, &v3electionpb.LeaderRequest{Name: []byte(name)}))
	must(leaders.Recv())
	outcome := start(func() error {
		_, err := leaders.Recv()
		return err
	})
	return func() string {
		eventually(func() (int, error) { return 0, election.Proclaim(background, "after") })
		return outcome()
	}
}
