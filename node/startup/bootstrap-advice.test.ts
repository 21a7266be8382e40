import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Flags } from '../../platform/process/configuration.ts';
import { parseConfig } from '../config/parse-config.ts';
import { resolveAddresses } from './addresses.ts';
import { bootstrapAdvice } from './bootstrap-advice.ts';

function adviceFor(flags: Flags): string {
  const config = parseConfig(flags, {}, () => '');
  return bootstrapAdvice(config, resolveAddresses(config, { hostname: 'm1', interfaces: {} })) ?? '';
}

test('a member on loopback names the flags for a container', () => {
  const flags =
    /--bootstrap-expect 1; .*loopback.* --listen-client 0.0.0.0:2379 --advertise-client-url http:..localhost:2379$/;
  for (const host of ['127.0.0.1', 'localhost', '[::1]'])
    assert.match(adviceFor({ 'listen-client': `${host}:2379` }), flags);
  assert.match(adviceFor({ 'bootstrap-expect': '1' }), /^it listens only on loopback.* --listen-client/);
});

test('a member that joins is not advised to advertise localhost', () => {
  assert.match(adviceFor({ join: 'http://m2:2379' }), /^it listens only on loopback[^:]*$/);
});

test('a reachable member, and a member of the operator, get no advice about loopback', () => {
  assert.match(adviceFor({ 'listen-client': '10.0.0.1:2379' }), /--bootstrap-expect 1$/);
  assert.equal(adviceFor({ 'prestop-key': '0123456789abcdef' }), '');
});
