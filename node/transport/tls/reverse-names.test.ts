import assert from 'node:assert/strict';
import { test } from 'node:test';
import { namesInHostsFile } from './reverse-names.ts';

test('an address has the names and aliases of all its lines in the hosts file', () => {
  const hosts = '10.0.0.1 host\ta.peers.test # old\n10.0.0.11 other\n# 10.0.0.1 removed\n 10.0.0.1 b.peers.test.\r\n';
  assert.deepEqual(namesInHostsFile(hosts, '10.0.0.1'), ['host', 'a.peers.test', 'b.peers.test']);
});
