package main

import (
	"fmt"

	"go.etcd.io/etcd/tests/v3/robustness/traffic"
)

type profile struct {
	name    string
	traffic traffic.Traffic
	load    traffic.Profile
}

// profiles lists etcd's exploratory profiles and the regression profiles that differ from them. They are copied from
// robustness/scenarios/scenarios.go, which requires etcd's own binaries.
var profiles = []profile{
	{"EtcdHighTraffic", traffic.EtcdPut, load(traffic.KeyValueHigh, &traffic.WatchDefault, &traffic.CompactionDefault)},
	{"EtcdTrafficDeleteLeases", traffic.EtcdPutDeleteLease, load(traffic.KeyValueMedium, &traffic.WatchDefault, &traffic.CompactionDefault)},
	{"KubernetesHighTraffic", traffic.Kubernetes, load(traffic.KeyValueHigh, &traffic.WatchDefault, &traffic.CompactionDefault)},
	{"KubernetesLowTraffic", traffic.Kubernetes, load(traffic.KeyValueMedium, &traffic.WatchDefault, &traffic.CompactionDefault)},
	{"KubernetesCreateDelete", traffic.KubernetesCreateDelete, load(traffic.KeyValueVeryLow, &traffic.WatchDefault, nil)},
	{"EtcdDeleteFrequentCompaction", traffic.EtcdDelete, load(traffic.KeyValueMedium, &traffic.WatchDefault, &traffic.CompactionFrequent)},
	{"EtcdWatchOfTheFuture", traffic.EtcdPut, load(traffic.KeyValueHigh, &traffic.Watch{
		MemberClientCount:   6,
		ClusterClientCount:  2,
		RevisionOffsetRange: traffic.Range{Min: 50, Max: 100},
	}, nil)},
}

func load(keyValue traffic.KeyValue, watch *traffic.Watch, compaction *traffic.Compaction) traffic.Profile {
	return traffic.Profile{KeyValue: &keyValue, Watch: watch, Compaction: compaction}
}

func profileNamed(name string) (profile, error) {
	for _, profile := range profiles {
		if profile.name == name {
			return profile, nil
		}
	}
	return profile{}, fmt.Errorf("there is no traffic profile %q: see `etcd-tests profiles`", name)
}
