//go:build e2e

package main

// test/etcd/suite/ builds etcd's tests/common in this module. The import keeps its dependencies in go.sum.
import _ "go.etcd.io/etcd/tests/v3/framework"
