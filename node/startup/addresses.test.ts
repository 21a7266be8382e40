import assert from 'node:assert/strict';
import type { NetworkInterfaceInfo } from 'node:os';
import { test } from 'node:test';
import { parseConfig } from '../config/parse-config.ts';
import { resolveAddresses } from './addresses.ts';

function interfaceOf(family: 'IPv4' | 'IPv6', address: string): NetworkInterfaceInfo {
  const common = { address, netmask: '', mac: '', internal: false, cidr: null };
  return family === 'IPv6' ? { ...common, family, scopeid: 0 } : { ...common, family };
}

const ip4 = interfaceOf('IPv4', '10.0.0.7');
const ip6 = interfaceOf('IPv6', 'fd00::7');

function resolved(flags: Readonly<Record<string, string>>, ...infos: readonly NetworkInterfaceInfo[]) {
  const config = parseConfig({ name: 'm1', ...flags }, {}, () => '');
  return resolveAddresses(config, { hostname: 'h', interfaces: { eth0: infos } });
}

const everywhere = {
  'listen-client': '[::]:2379',
  'listen-peer': '[::]:2380',
  'listen-health': '[::]:2381',
  'advertise-client-url': 'http://db-0.db-peers.apps.svc:2379',
  'advertise-peer': 'db-0.db-peers.apps.svc:2380',
};

test('[::] means all addresses, and falls back to IPv4 on a machine without IPv6', () => {
  for (const [infos, host] of [
    [[ip6], '::'],
    [[ip4, ip6], '::'],
    [[ip4], '0.0.0.0'],
  ] as const) {
    const { listeners, listenHealth } = resolved(everywhere, ...infos);
    assert.deepEqual(
      [listeners.client[0]!.at, listeners.peer[0]!.at, listenHealth],
      [
        { host, port: 2379 },
        { host, port: 2380 },
        { host, port: 2381 },
      ],
    );
  }
});

test('an explicit address is used as is, and an IPv6 one is advertised in brackets', () => {
  const named = resolved({ 'listen-client': '[::1]:2379', 'listen-peer': '{{interface eth0}}:2380' }, ip6);
  assert.deepEqual(named.listeners.client[0]!.at, { host: '::1', port: 2379 });
  assert.deepEqual(named.listeners.peer[0]!.at, { host: 'fd00::7', port: 2380 });
  assert.equal(named.advertiseClientUrl, 'http://[::1]:2379');
  assert.equal(named.advertisePeer, '[fd00::7]:2380');
});

test('a template that cannot be expanded is a configuration error that names the flag', () => {
  const publicIp6 = interfaceOf('IPv6', '2001:db8::7');
  for (const [flag, value] of [
    ['name', '{{nothing}}'],
    ['name', '{{interface nope0}}'],
    ['listen-peer', '{{private}}:2380'],
    ['advertise-client-url', 'http://{{private}}:2379'],
    ['initial-cluster', 'm1=http://{{private}}:2379'],
    ['join', 'http://{{private}}:2379'],
  ] as const) {
    const start = new RegExp(`^--${flag}: '.*\\{\\{.*\\}\\}.*': \\{\\{`);
    assert.throws(() => resolved({ [flag]: value }, publicIp6), { name: 'ConfigError', message: start });
  }
});
