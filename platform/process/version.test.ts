import assert from 'node:assert/strict';
import { test } from 'node:test';
import { VERSION } from './version.ts';

test('the reported etcd version is new enough for kubeadm', () => {
  // The oldest external etcd that kubeadm 1.35 accepts (`MinExternalEtcdVersion` and its version map).
  const least = '3.6.6';
  assert.ok(least.localeCompare(VERSION.etcdserver, 'en', { numeric: true }) <= 0, VERSION.etcdserver);
});
