import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getCiphers } from 'node:tls';
import type { Config } from '../config.ts';
import { Flags } from './given-flags.ts';
import { parseArguments, readVariables } from './invocation.ts';
import { type Machine, type Translation, translate } from './translate.ts';

type Setting = Partial<Machine> & { readonly env?: Record<string, string> };

function translated(args: string, { env = {}, ...machine }: Setting = {}): Translation {
  const given = parseArguments(args.split(/\s+/).filter(Boolean));
  assert.ok(given !== 'Help');
  return translate(new Flags([...readVariables(env, given).given, ...given]), env, {
    defaultHost: '10.0.0.7',
    hasData: () => false,
    exists: () => false,
    volumeBytes: () => 2 ** 40,
    ...machine,
  });
}

const configOf = (args: string, setting?: Setting): Config => translated(args, setting).config;

function assertRefused(args: string, message: RegExp, setting?: Setting): void {
  assert.throws(() => translated(args, setting), { exitCode: 1, message }, args);
}

const HTTPS = '--listen-client-urls=https://127.0.0.1:2379';
const CERTIFICATE = `${HTTPS} --cert-file=c --key-file=k`;

test("the defaults are etcd's", () => {
  const config = configOf('');
  assert.deepEqual([config.name, config.dataDir], ['default', 'default.etcd']);
  assert.equal(config.advertiseClientUrl, 'http://localhost:2379');
  assert.equal(config.listeners.client[0]!.at, '127.0.0.1:2379');
  assert.deepEqual(config.autoCompaction, { kind: 'Off' });
  assert.equal(config.watchProgressIntervalMs, 600_000);
  assert.equal(config.backendQuotaBytes, 2 * 1024 ** 3);
  assert.deepEqual(config.bootstrapMode, {
    kind: 'Peers',
    state: 'new',
    token: 'etcd-cluster',
    members: [{ name: 'default', peerUrls: ['http://localhost:2380'] }],
  });
});

test("a member that listens on 0.0.0.0 advertises the machine's address instead of the default", () => {
  assert.equal(configOf('--listen-peer-urls=http://0.0.0.0:7000').advertisePeer, '10.0.0.7:7000');
  assert.equal(
    configOf('--listen-peer-urls=http://0.0.0.0:2380', { defaultHost: null }).advertisePeer,
    'localhost:2380',
  );
});

test("etcd's metrics are always on, at the level of --metrics", () => {
  const levels = ['', '--metrics=extensive', '--metrics=other'].map((args) => configOf(args).etcdMetrics);
  assert.deepEqual(levels, ['basic', 'extensive', 'basic']);
});

test('each address gets one listener', () => {
  const { listeners } = configOf(`--auto-tls --listen-client-http-urls=http://[::1]:1
    --listen-client-urls=http://localhost:2,https://localhost:2,unixs:///run/etcd.sock`);
  assert.deepEqual(
    listeners.client.map(({ at, security, serves }) => [at, security, serves]),
    [
      ['127.0.0.1:2', 'Both', 'Grpc'],
      [{ path: '/run/etcd.sock' }, 'Tls', 'Grpc'],
      ['[::1]:1', 'Plain', 'Http'],
    ],
  );
});

test('the retention is in hours, a duration or revisions', () => {
  const compaction = (args: string): object => {
    const { intervalMs: _, ...rest } = {
      intervalMs: 0,
      ...configOf(`--auto-compaction-retention=${args}`).autoCompaction,
    };
    return rest;
  };
  assert.deepEqual(compaction('2'), { kind: 'Periodic', retentionMs: 7_200_000 });
  assert.deepEqual(compaction('5m0s'), { kind: 'Periodic', retentionMs: 300_000 });
  assert.deepEqual(compaction('1000 --auto-compaction-mode=revision'), { kind: 'Revision', revisions: 1000 });
});

test('a request limit above the supported one is capped, and the other limits make room for it', () => {
  const { config, warnings } = translated('--max-request-bytes=1000000000');
  assert.deepEqual([config.maxRequestBytes, config.maxInflightBytes], [64 << 20, 64 << 20]);
  assert.deepEqual(warnings[0]?.fields, { flag: '--max-request-bytes', limit: '67108864' });
});

test('--initial-cluster may spell an IPv6 address differently than the advertised URL', () => {
  const args = '--name=a --initial-advertise-peer-urls=http://[fd00::e5f]:2380 --initial-cluster=a=';
  const url = 'http://[fd00:0::0e5f]:2380';
  assert.partialDeepStrictEqual(configOf(`${args}${url}`).bootstrapMode, { members: [{ peerUrls: [url] }] });
  for (const other of ['http://[fd00::e5f0]:2380', 'http://[fd00::0e5f]:2381', 'http://10.0.0.1:2380'])
    assertRefused(`${args}${other}`, /must give 'a' the URLs/);
});

test('--initial-cluster must agree with the member only while it has no data', () => {
  for (const [cluster, message] of [
    ['b=http://10.0.0.1:2380', /must include this member, whose --name is 'a'/],
    ['a=http://10.0.0.2:2380', /must give 'a' the URLs of --initial-advertise-peer-urls/],
    ['a=http://10.0.0.1:2380,b=http://10.0.0.1:2380', /twice/],
    ['', /must include this member/],
  ] as const) {
    const args = `--name=a --initial-advertise-peer-urls=http://10.0.0.1:2380 --initial-cluster=${cluster}`;
    assertRefused(args, message);
    assert.equal(configOf(args, { hasData: (directory) => directory === 'a.etcd' }).name, 'a');
  }
});

test('a CA alone makes client certificates mandatory, but does not make them name users', () => {
  assert.equal(configOf(CERTIFICATE).clientTls?.requireClientCert, false);
  const { clientTls, etcdAccess } = configOf(`${CERTIFICATE} --trusted-ca-file=ca`);
  assert.deepEqual([clientTls?.requireClientCert, etcdAccess?.certificatesNameUsers], [true, false]);
});

test('a restriction that a URL without TLS escapes causes a warning', () => {
  const { warnings } = translated('--peer-client-cert-auth');
  assert.deepEqual(
    [warnings[0]?.event, warnings[0]?.fields['urls']],
    ['listener_without_tls', 'http://localhost:2380'],
  );
});

test('cipher suites get the names that OpenSSL knows', () => {
  const protocol = (suites: string) => configOf(`${CERTIFICATE} --cipher-suites=${suites}`).clientTls?.protocol;
  const ciphers = protocol('TLS_RSA_WITH_AES_256_CBC_SHA,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256')?.ciphers;
  assert.equal(ciphers, 'AES256-SHA:ECDHE-ECDSA-AES128-GCM-SHA256');
  for (const cipher of ciphers.split(':')) assert.ok(getCiphers().includes(cipher.toLowerCase()));
  // An empty list would enable all of OpenSSL's default suites.
  assert.deepEqual(protocol('TLS_AES_128_GCM_SHA256'), { minVersion: 'TLSv1.3', maxVersion: 'TLSv1.3' });
});

test('conflicting settings are refused, with the name of the flag', () => {
  assertRefused('--heartbeat-interval=500', /^--election-timeout \(its default\): '1000' must be at least 5 times/);
  assertRefused('--listen-peer-urls=http://etcd:2380', /^--listen-peer-urls: .* IP address/);
  assertRefused('--advertise-client-urls=http://:2379', /^--advertise-client-urls: .* host/);
  assertRefused('--listen-client-http-urls=http://localhost:2379', /must not share an address/);
  assertRefused('--initial-cluster=http://localhost:2380', /^--initial-cluster: .* NAME=URL/);
  assertRefused('--auto-compaction-mode=daily', /^--auto-compaction-mode: /);
  assertRefused('--auto-compaction-retention=1d', /^--auto-compaction-retention: /);
  assertRefused('--auth-token=jwt', /^--auth-token: 'jwt' must set sign-method/);
  assertRefused('--cipher-suites=ROT13', /unknown cipher suite ROT13/);
  assertRefused('--tls-min-version=TLS1.3 --tls-max-version=TLS1.2', /^--tls-min-version: /);
  assertRefused(HTTPS, /^--listen-client-urls: .* requires --cert-file and --key-file, or --auto-tls/);
  assertRefused(`${HTTPS} --cert-file=c`, /^--cert-file: 'c' requires --key-file/);
  assertRefused(`${HTTPS} --auto-tls --client-cert-auth`, /^--client-cert-auth cannot be enforced with --auto-tls/);
});

test("in the image, a relative data directory does not hide the data in etcd's working directory", () => {
  const hasData = (directory: string): boolean => directory === '/var/lib/etcd/default.etcd';
  const inImage = { hasData, env: { QUORATE_DATA_DIR: '/data' } };
  assertRefused('', /set --data-dir to \/var\/lib\/etcd\/default\.etcd$/, inImage);
  assert.equal(configOf('--data-dir=/default.etcd', inImage).dataDir, '/default.etcd');
  assert.equal(configOf('', { hasData }).dataDir, 'default.etcd');
});

test("in the etcd-compatible image, a relative data directory does not hide the default image's data", () => {
  const inImage = { hasData: (path: string) => path === '/data/default.etcd', env: { QUORATE_DATA_DIR: '/data' } };
  assertRefused('', /set --data-dir to \/data\/default\.etcd$/, inImage);
  assert.equal(configOf('--data-dir=/default.etcd', inImage).dataDir, '/default.etcd');
});

test("a member does not start empty beside Bitnami's data or volume", () => {
  const exists = (path: string): boolean => path === '/bitnami/etcd';
  assertRefused('', /set ETCD_DATA_DIR to \/bitnami\/etcd\/data/, { exists });
  assertRefused('--data-dir=/v', /to \/bitnami\/etcd\/data$/, { hasData: (path) => path === '/bitnami/etcd/data' });
  assertRefused('--data-dir=/volume', /to \/volume\/data$/, { hasData: (path) => path === '/volume/data' });
  assertRefused('--data-dir=/v', /to \/v\/default\.etcd$/, { hasData: (path) => path === '/v/default.etcd' });
  assert.equal(configOf('', { exists, hasData: () => true }).dataDir, 'default.etcd');
});

test('settings that would leave a connection less protected than they say are refused', () => {
  for (const flag of ['--client-crl-file', '--client-cert-allowed-hostname']) {
    assertRefused(`${CERTIFICATE} ${flag}=x`, new RegExp(`^${flag} cannot be enforced .* --trusted-ca-file$`));
    assert.equal(configOf(`${CERTIFICATE} ${flag}=x --trusted-ca-file=ca`).clientTls?.requireClientCert, true);
  }
  assertRefused('--initial-advertise-peer-urls=https://localhost:2380', /--listen-peer-urls.* must use https too/);
  assertRefused('--initial-cluster=default=http://localhost:2380,b=https://b:2380', /requires --peer-cert-file/);
});

test('a refused flag is accepted with its default, and with a warning where etcd ignores it', () => {
  const warned = (args: string, setting?: Setting) =>
    translated(args, setting).warnings.map(({ fields }) => fields['flag']);
  assert.deepEqual(warned('--enable-v2=false --proxy=off --discovery='), []);
  assert.deepEqual(warned('', { env: { ETCD_ENABLE_V2: 'true' } }), ['ETCD_ENABLE_V2']);
  assert.deepEqual(warned('--discovery-srv=db.test', { hasData: () => true }), ['--discovery-srv']);
  assertRefused('--enable-v2', /^--enable-v2: 'true' is not supported\. .*v3/, { hasData: () => true });
  assertRefused('--discovery-srv=db.test', /has no discovery/);
  assertRefused('', /no v2 proxy/, { env: { ETCD_PROXY: 'on' } });
});

test('the disk reserve follows the volume, and the request timeout the election timeout, unless they are set', () => {
  const derived = (setting: Setting): number[] => {
    const config = configOf('--election-timeout=5000', setting);
    return [config.minFreeBytes >> 20, config.resumeFreeBytes >> 20, config.requestTimeoutMs];
  };
  const volumeBytes = (): number => 256 << 20;
  assert.deepEqual(derived({}), [256, 384, 15_000]);
  assert.deepEqual(derived({ volumeBytes }), [64, 96, 15_000]);
  assert.deepEqual(derived({ volumeBytes: () => 200 << 20 }), [64, 96, 15_000]);
  assert.deepEqual(
    derived({ volumeBytes, env: { QUORATE_MIN_FREE_SPACE: '100MiB', QUORATE_REQUEST_TIMEOUT: '1s' } }),
    [100, 384, 1000],
  );
});

test('the peer scheme is that of the listeners, and the advertised one if they differ', () => {
  const scheme = (args: string): string => configOf(`--peer-auto-tls --listen-peer-urls=${args}`).peerScheme;
  assert.equal(scheme('https://127.0.0.1:1'), 'https');
  assert.equal(scheme('http://127.0.0.1:1,https://127.0.0.1:2 --initial-advertise-peer-urls=https://a:2'), 'https');
  assert.equal(scheme('unixs://a:1 --initial-advertise-peer-urls=unixs://a:1'), 'unixs');
});

test('SetMemberLocalAddr selects the first advertised address that is not a loopback address', () => {
  const urls = '--initial-advertise-peer-urls=http://127.0.0.1:1,http://192.0.2.1:1';
  assert.equal(configOf(urls).peerSourceAddress, null);
  assert.equal(configOf(`${urls} --feature-gates=SetMemberLocalAddr=true`).peerSourceAddress, '192.0.2.1');
});

test('QUORATE_* variables set only what etcd has no flag for', () => {
  const config = configOf('', { env: { QUORATE_MIN_FREE_SPACE: '1MiB', QUORATE_DATA_DIR: '/data' } });
  assert.deepEqual([config.minFreeBytes, config.dataDir], [1 << 20, 'default.etcd']);
  assertRefused('', /^QUORATE_CLIENT_TLS_CA cannot be combined/, { env: { QUORATE_CLIENT_TLS_CA: 'ca' } });
});

test('the warning durations set the thresholds of the slow log, and 0 selects the default', () => {
  const config = configOf('--warning-apply-duration=2s --warning-unary-request-duration=0s');
  assert.deepEqual([config.slowApplyMs, config.slowRequestMs], [2000, 300]);
});
