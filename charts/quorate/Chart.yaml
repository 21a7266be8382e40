apiVersion: v2
name: quorate
description: The operator of Quorate, a replicated key-value store, and the kind RaftCluster.
type: application
version: 0.2.0
appVersion: 0.2.0
kubeVersion: '>=1.30.0-0'
keywords: [raft, key-value store, operator, etcd]
