import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { Command } from 'commander';
import { ConfigError, type Environment, type Flags } from '../../platform/process/configuration.ts';
import { addSettings, settingsGiven } from './command.ts';
import type { Config } from './config.ts';
import { parseConfig } from './parse-config.ts';

type Sources = { flags?: Flags; env?: Environment; file?: string };

/** Parses settings. The text in `file` is read for `--config quorate.yaml`. */
function parse({ flags = {}, env = {}, file }: Sources): Config {
  return parseConfig(file === undefined ? flags : { ...flags, config: 'quorate.yaml' }, env, (path) => {
    assert.equal(path, 'quorate.yaml');
    return file!;
  });
}

function refusal(sources: Sources): string {
  try {
    parse(sources);
  } catch (error) {
    assert.ok(error instanceof ConfigError, String(error));
    return error.message;
  }
  return assert.fail('accepted');
}

test('the defaults are valid', () => {
  const config = parse({});
  assert.equal(config.electionTimeoutMs, 1000);
  assert.equal(config.heartbeatIntervalMs, 100);
  assert.equal(config.watchProgressIntervalMs, 5000);
  assert.equal(config.maxRequestBytes, 1.5 * 1024 * 1024);
  assert.equal(config.advertiseClientUrl, 'http://127.0.0.1:2379');
  assert.equal(config.advertisePeer, '127.0.0.1:2380');
  assert.deepEqual(config.bootstrapMode, { kind: 'Wait' });
  assert.equal(config.peerTls, null);
});

test('the precedence is flag, environment variable, file, default', () => {
  const file = 'election-timeout: 2s\nheartbeat-interval: 200ms\nrequest-timeout: 2s\n';
  const env = { QUORATE_ELECTION_TIMEOUT: '3s', QUORATE_HEARTBEAT_INTERVAL: '300ms' };
  const config = parse({ flags: { 'election-timeout': '4s' }, env, file });
  assert.equal(config.electionTimeoutMs, 4000);
  assert.equal(config.heartbeatIntervalMs, 300);
  assert.equal(config.requestTimeoutMs, 2000);
  assert.equal(config.stopTimeoutMs, 10_000);
});

test('an environment variable can name the configuration file', () => {
  const config = parseConfig({}, { QUORATE_CONFIG: '/etc/quorate.yaml' }, (path) => `name: ${path.length}`);
  assert.equal(config.name, '17');
});

test('the configuration is deeply frozen', () => {
  const config = parse({ flags: { 'initial-cluster': 'a=http://h:1,b=http://h:2' } });
  assert.ok(Object.isFrozen(config));
  assert.equal(config.bootstrapMode.kind, 'InitialCluster');
  assert.ok(config.bootstrapMode.kind === 'InitialCluster' && Object.isFrozen(config.bootstrapMode.members[0]));
});

test('an invalid value is reported in one line with the setting, the value and the allowed values', () => {
  assert.equal(
    refusal({ flags: { 'election-timeout': '5' } }),
    "--election-timeout: '5' must be a duration such as 100ms, 1s, 5m or 2h, from 50ms to 60s",
  );
  assert.equal(
    refusal({ env: { QUORATE_MAX_REQUEST_SIZE: '1GB' } }),
    "QUORATE_MAX_REQUEST_SIZE: '1GB' must be a size such as 512KiB, 64MiB or 1GB, from 1KiB to 64MiB",
  );
  assert.equal(
    refusal({ file: 'log-level: loud' }),
    "quorate.yaml: log-level: 'loud' must be one of debug, info, warn, error, silent",
  );
  assert.match(refusal({ flags: { 'listen-client': '2379' } }), /^--listen-client: '2379' must be HOST:PORT/);
  assert.match(
    refusal({ flags: { join: 'localhost:2379' } }),
    /^--join: 'localhost:2379' must be a comma-separated list of URLs such as/,
  );
  assert.match(refusal({ flags: { 'bootstrap-expect': '8', join: 'http://a:1' } }), /a whole number from 1 to 7$/);
  assert.match(refusal({ flags: { 'initial-cluster': 'a=http://h:1,a=http://h:2' } }), /unique names and URLs/);
});

test('two invalid values are reported in two lines', () => {
  const lines = refusal({ flags: { 'election-timeout': 'x', 'data-dir': '' } }).split('\n');
  assert.deepEqual(lines.map((line) => line.split(':')[0]!).sort(), ['--data-dir', '--election-timeout']);
});

test('an unknown setting in the file is rejected with the closest name', () => {
  assert.equal(
    refusal({ file: 'election_timeout: 1s' }),
    "quorate.yaml: 'election_timeout' is not a setting; did you mean 'election-timeout'?",
  );
  assert.equal(refusal({ file: 'zzz: 1' }), "quorate.yaml: 'zzz' is not a setting");
});

test('a misspelled variable is rejected, but variables of Kubernetes and the CLI are not', () => {
  assert.match(refusal({ env: { QUORATE_ELECTON_TIMEOUT: '1s' } }), /did you mean QUORATE_ELECTION_TIMEOUT\?$/);
  parse({ env: { QUORATE_PORT: 'tcp://10.0.0.1:2379', QUORATE_SERVICE_HOST: '10.0.0.1', QUORATE_ENDPOINTS: 'x' } });
});

test('an empty variable counts as unset', () => {
  assert.equal(parse({ env: { QUORATE_ELECTION_TIMEOUT: '' } }).electionTimeoutMs, 1000);
});

test('a missing or invalid YAML file is reported in one line', () => {
  const missing = (): never => {
    throw new Error("ENOENT: no such file or directory, open 'x.yaml'");
  };
  assert.throws(() => parseConfig({ config: 'x.yaml' }, {}, missing), {
    name: 'ConfigError',
    message: "cannot read the settings in x.yaml: ENOENT: no such file or directory, open 'x.yaml'",
  });
  assert.doesNotMatch(refusal({ file: 'a: [1' }), /\n/);
  assert.match(refusal({ file: '- a\n- b' }), /must be a YAML mapping, with lines like/);
});

test('durations, sizes and lists accept common notations', () => {
  const file = 'join: [http://a:1, http://b:2/]\nbootstrap-expect: 3\nmax-log-size: 1.5 GiB\nelection-timeout: 0.5s';
  const config = parse({ file });
  assert.deepEqual(config.bootstrapMode, { kind: 'Expect', count: 3, urls: ['http://a:1', 'http://b:2'] });
  assert.equal(config.maxLogBytes, 1.5 * 2 ** 30);
  assert.equal(config.electionTimeoutMs, 500);
  assert.equal(parse({ flags: { 'max-log-size': '20000000' } }).maxLogBytes, 20_000_000);
});

test('addresses can be templates or IPv6', () => {
  const config = parse({
    flags: { 'listen-peer': '{{interface eth0}}:2380', 'listen-client': '[::1]:2379', name: '{{hostname}}-1' },
  });
  assert.equal(config.advertisePeer, '{{interface eth0}}:2380');
  assert.equal(config.advertiseClientUrl, 'http://[::1]:2379');
});

test('the election timeout must be at least three heartbeat intervals', () => {
  parse({ flags: { 'election-timeout': '150ms', 'heartbeat-interval': '50ms' } });
  assert.equal(
    refusal({ flags: { 'election-timeout': '299ms' } }),
    "--election-timeout: '299ms' must be at least 3 times --heartbeat-interval (100ms)",
  );
  assert.match(refusal({ flags: { 'heartbeat-interval': '1s' } }), /^--election-timeout \(its default\): '1s'/);
});

test('a bootstrap or join flag overrides a conflicting environment variable', () => {
  const env = { QUORATE_INITIAL_CLUSTER: 'a=http://h:1' };
  assert.equal(parse({ env, flags: { join: 'http://b:1' } }).bootstrapMode.kind, 'Join');
  const others = { QUORATE_JOIN: 'http://b:1', QUORATE_BOOTSTRAP_EXPECT: '3' };
  const flags = { 'initial-cluster': 'a=http://h:1' };
  assert.equal(parse({ env: others, flags }).bootstrapMode.kind, 'InitialCluster');
  assert.match(refusal({ env: { ...env, ...others } }), /choose one way/);
});

test('conflicting settings are rejected', () => {
  const cases: [Flags, RegExp][] = [
    [{ 'initial-cluster': 'a=http://h:1', join: 'http://b:1' }, /^--join: .* choose one way/],
    [{ 'bootstrap-expect': '3' }, /^--bootstrap-expect: '3' requires --join/],
    [{ replace: '3' }, /^--replace: '3' requires --join/],
    [{ 'listen-client': '0.0.0.0:2379' }, /also set --advertise-client-url, such as http:..\{\{hostname.*\{\{private/],
    [{ 'listen-peer': '[::]:2380' }, /also set --advertise-peer, such as \{\{hostname.*\{\{private/],
    [{ 'peer-tls-cert': 'c.pem' }, /^--peer-tls-cert: 'c.pem' needs --peer-tls-key and --peer-tls-ca/],
    [{ 'client-tls-key': 'k.pem' }, /needs --client-tls-cert/],
    [{ 'client-tls-require-client-cert': true }, /needs --client-tls-ca/],
    [{ 'log-tail-size': '1GiB' }, /must be below --max-log-size/],
    [{ 'resume-free-space': '1MiB' }, /must not be below --min-free-space/],
    [{ 'max-uncommitted-size': '1MiB' }, /must not be below --max-request-size/],
  ];
  for (const [flags, message] of cases) assert.match(refusal({ flags }), message);
});

test('TLS files are grouped into one value, and switch the client URL to https', () => {
  const config = parse({
    flags: {
      'client-tls-cert': 'c',
      'client-tls-key': 'k',
      'client-tls-ca': 'a',
      'client-tls-require-client-cert': true,
    },
  });
  assert.deepEqual(config.clientTls, { certFile: 'c', keyFile: 'k', caFile: 'a', requireClientCert: true });
  assert.equal(config.advertiseClientUrl, 'https://127.0.0.1:2379');
});

test('every setting is read by the member', () => {
  const directory = path.join(import.meta.dirname, '..');
  const sources = globSync('**/*.ts', { cwd: directory })
    .filter((file) => !file.startsWith('config') && !file.endsWith('.test.ts'))
    .map((file) => readFileSync(path.join(directory, file), 'utf8'));
  const unread = Object.keys(parse({})).filter(
    (field) => !sources.some((source) => new RegExp(`\\b${field}\\b`).test(source)),
  );
  assert.deepEqual(unread, []);
});

test('addSettings exposes every setting as an option', () => {
  const command = addSettings(new Command('node').exitOverride())
    .option('--json')
    .action(() => {});
  command.parse(['--election-timeout', '2s', '--client-tls-require-client-cert', '--json'], { from: 'user' });
  assert.deepEqual(settingsGiven(command), { 'election-timeout': '2s', 'client-tls-require-client-cert': true });
  command.parse(['--client-tls-require-client-cert=false'], { from: 'user' });
  assert.deepEqual(settingsGiven(command), { 'client-tls-require-client-cert': 'false' });
  assert.match(command.helpInformation(), /--join <URL,…>[\s\S]*QUORATE_JOIN/);
});

test('a value in the file is read literally, as in a flag', () => {
  const typed = ['007', '1.10', 'yes', '1e3', '0x10', '2026-01-02', '1_000', 'True'];
  for (const name of typed) {
    assert.equal(parse({ file: `name: ${name}` }).name, name);
    assert.equal(parse({ flags: { name } }).name, name);
  }
  assert.match(refusal({ file: 'max-txn-operations: 1e3' }), /'1e3' must be a whole number/);
  assert.equal(parse({ file: 'name:\u00a0alice' }).name, 'alice');
  for (const unset of ['', '~', 'null'])
    assert.equal(parse({ file: `name: m1\njoin: ${unset}` }).bootstrapMode.kind, 'Wait');
});

test('a value that YAML would misparse is rejected with advice on quoting', () => {
  for (const file of ['listen-client: {{private}}:2379', 'listen-client: [::1]:2379', 'name: {{hostname}}']) {
    assert.match(refusal({ file }), /needs quotes, as in listen-client: '\{\{private\}\}:2379'/, file);
  }
  assert.equal(parse({ file: "listen-client: '[::1]:2379'" }).listeners.client[0]!.at, '[::1]:2379');
});

test('a path with quotes or unexpanded shell syntax is rejected, unless it is already in use', () => {
  const mistakes = {
    '"/var/lib/quorate"': /^QUORATE_DATA_DIR: '"\/var\/lib\/quorate"' has quotes/,
    "'/data'": /has quotes/,
    '~/quorate': /begins with '~'/,
    '$HOME/quorate': /contains a variable/,
    '/data/$(POD_NAME)': /contains a variable/,
    '/data/{{hostname}}': /contains a template/,
    'file:///data': /is a URL/,
  };
  for (const [path, why] of Object.entries(mistakes)) {
    const env = { QUORATE_DATA_DIR: path };
    assert.match(refusal({ env }), why);
    assert.equal(
      parseConfig(
        {},
        env,
        () => '',
        (asked) => asked === path,
      ).dataDir,
      path,
    );
    assert.match(refusal({ flags: { 'termination-log': path } }), /^--termination-log: /);
  }
  for (const path of ['/var/lib/quorate', 'data', "./it's here", '/a~b', '/price$']) {
    assert.equal(parse({ flags: { 'data-dir': path } }).dataDir, path);
  }
});

test('a URL scheme is case-insensitive', () => {
  const config = parse({ flags: { 'advertise-client-url': 'HTTP://Host:2379' } });
  assert.equal(config.advertiseClientUrl, 'http://Host:2379');
});

test('a duration that is not a whole number of milliseconds is rejected', () => {
  const timeout = (text: string): number => parse({ flags: { 'request-timeout': text } }).requestTimeoutMs;
  assert.deepEqual(['1.005s', '0.1m', '2500ms'].map(timeout), [1005, 6000, 2500]);
  assert.deepEqual(parse({ flags: { 'auto-compaction-retention': '0m' } }).autoCompaction, { kind: 'Off' });
  for (const text of ['1000.5ms', '1e3ms', '-1s', '0x10s', '5']) {
    assert.match(refusal({ flags: { 'request-timeout': text } }), /must be a duration such as/, text);
  }
});

test('--auto-compaction-retention accepts the values that etcd accepts', () => {
  const retention = (text: string): number => {
    const { autoCompaction } = parse({ flags: { 'auto-compaction-retention': text } });
    return autoCompaction.kind === 'Periodic' ? autoCompaction.retentionMs : 0;
  };
  assert.deepEqual(['0', '1', '5m0s', '1h30m', '7d'].map(retention), [0, 3_600_000, 300_000, 5_400_000, 604_800_000]);
});

test('keys of an etcd.conf.yml get their replacement instead of a similar name', () => {
  const file = 'name: m1\nsnapshot-count: 10000\ninitial-cluster-state: new\nlog-rotation: true\n';
  assert.deepEqual(refusal({ file }).split('\n'), [
    "quorate.yaml: 'snapshot-count' is an etcd setting: remove it, Quorate truncates the Raft log by size (--max-log-size)",
    "quorate.yaml: 'initial-cluster-state' is an etcd setting: use --initial-cluster for a new cluster, or --join with client URLs for an existing one",
    "quorate.yaml: 'log-rotation' is not a setting",
  ]);
});
