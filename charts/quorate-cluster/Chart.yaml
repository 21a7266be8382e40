apiVersion: v2
name: quorate-cluster
description: A Quorate cluster and its users, for use as an application's subchart. Requires the Quorate operator.
type: application
version: 0.14.0
appVersion: 0.14.0
kubeVersion: '>=1.30.0-0'
keywords: [raft, key-value store, etcd]
