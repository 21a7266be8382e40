apiVersion: v2
name: quorate
description: The Kubernetes operator and CRDs for Quorate, a replicated key-value store with the etcd v3 API.
type: application
version: 0.14.0
appVersion: 0.14.0
kubeVersion: '>=1.30.0-0'
keywords: [raft, key-value store, operator, etcd]
