package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
)

// run is one recording of client histories.
type run struct {
	profile   profile
	endpoints []string
	directory string
	// isRestored is true if the members start from a snapshot.
	isRestored bool
}

// record reimplements SimulateTraffic from etcd's tests, which requires their own cluster type and a testing.T.
func (r run) record(logger *zap.Logger, finish <-chan struct{}) error {
	ctx := context.Background()
	ids, start := identity.NewIDProvider(), time.Now()
	drivers, watchers := client.NewSet(ids, start), client.NewSet(ids, start)
	defer drivers.Close()
	defer watchers.Close()
	if r.isRestored {
		// Stream 0 is reserved for the requests that produced the snapshot (historyOf).
		ids.NewStreamID()
		// The checker identifies writes by their numeric values, so no value may be reused.
		for range 1_000_000 {
			ids.NewRequestID()
		}
	} else if err := traffic.CheckEmptyDatabaseAtStart(ctx, logger, r.endpoints, drivers); err != nil {
		return err
	}

	var group errgroup.Group
	lastRevision := make(chan int64, 1)
	group.Go(func() error {
		defer close(lastRevision)
		if err := r.drive(ctx, logger, drivers, finish); err != nil {
			return err
		}
		lastRevision <- report.OperationsMaxRevision(drivers.Reports())
		return nil
	})
	group.Go(func() error {
		return client.CollectClusterWatchEvents(ctx, client.CollectClusterWatchEventsParam{
			Lg: logger, Endpoints: r.endpoints, MaxRevisionChan: lastRevision, ClientSet: watchers,
		})
	})
	failed := group.Wait()
	if failed == nil {
		failed = compareHashes(ctx, r.endpoints)
	}

	detail := report.TrafficDetail{ExpectUniqueRevision: r.profile.traffic.ExpectUniqueRevision()}
	seen, err := report.NewTestReport(logger, clientsIn(r.directory), nil, &detail)
	if err != nil {
		return err
	}
	seen.SetClientReports(slices.Concat(drivers.Reports(), watchers.Reports()))
	return errors.Join(failed, seen.SaveEtcdData())
}

func (r run) drive(ctx context.Context, logger *zap.Logger, clients *client.ClientSet, finish <-chan struct{}) error {
	endpoints, generator, load := r.endpoints, r.profile.traffic, r.profile.load
	var running sync.WaitGroup
	limiter := rate.NewLimiter(rate.Limit(load.KeyValue.MaximalQPS), load.KeyValue.BurstableQPS)
	keys, objects := traffic.NewKeyStore(10, "key"), traffic.NewKubernetesStorage()
	err := traffic.SimulateKeyValueTraffic(ctx, &running, load.KeyValue, endpoints, clients, generator, traffic.RunTrafficLoopParam{
		QPSLimiter:                         limiter,
		IDs:                                clients.IdentityProvider(),
		LeaseIDStorage:                     identity.NewLeaseIDStorage(),
		NonUniqueRequestConcurrencyLimiter: traffic.NewConcurrencyLimiter(load.KeyValue.MaxNonUniqueRequestConcurrency),
		KeyStore:                           keys,
		Storage:                            objects,
		Finish:                             finish,
	})
	if err != nil {
		return err
	}
	if load.Watch != nil {
		err := traffic.SimulateWatchTraffic(ctx, &running, load.Watch, endpoints, clients, generator, traffic.RunWatchLoopParam{
			Config: *load.Watch, QPSLimiter: limiter, KeyStore: keys, Storage: objects, Finish: finish, Logger: logger,
		})
		if err != nil {
			return err
		}
	}
	if load.Compaction != nil {
		err := traffic.SimulateCompactionTraffic(ctx, &running, load.Compaction, endpoints, clients, generator, traffic.RunCompactLoopParam{
			Period: load.Compaction.Period, Finish: finish,
		})
		if err != nil {
			return err
		}
	}
	running.Wait()

	// The checker needs the last request to succeed. Earlier failed requests have then either been applied or never
	// will be.
	last, err := clients.NewClient(endpoints)
	if err != nil {
		return err
	}
	defer last.Close()
	_, err = last.Put(ctx, "tombstone", "true")
	return err
}

// compareHashes is CheckEndOfTestHashKV from etcd's tests, for arbitrary endpoints.
func compareHashes(ctx context.Context, endpoints []string) error {
	direct, err := clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()})
	if err != nil {
		return err
	}
	defer direct.Close()
	first, err := direct.HashKV(ctx, endpoints[0], 0)
	if err != nil {
		return err
	}
	for _, endpoint := range endpoints[1:] {
		other, err := direct.HashKV(ctx, endpoint, first.Header.Revision)
		if err != nil {
			return err
		}
		if other.Hash != first.Hash || other.CompactRevision != first.CompactRevision {
			return fmt.Errorf("members hold different keys at revision %d: %s has %v, %s has %v", first.Header.Revision, endpoints[0], first, endpoint, other)
		}
	}
	return nil
}

func clientsIn(directory string) string {
	return filepath.Join(directory, "clients")
}
