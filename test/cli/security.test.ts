import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { createClient } from '../../client/client.ts';
import { tlsFetch } from '../../client/tls.ts';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { run, start } from './testing/program.ts';

test('two members bootstrap over TLS, and serve clients with a certificate', async (t) => {
  const files = makeTlsPaths(t);
  // The root certificate is not available, as when a company's CA has signed an intermediate for servers.
  await issue(await makeCa('issuing', await makeCa('root')), files, ['127.0.0.1']);
  await using directory = await temporaryDirectory();
  const port = await freePorts(4);
  const endpoints = [port, port + 2].map((one) => `https://127.0.0.1:${one}`);
  const tls = (prefix: string) => [
    `--${prefix}-tls-cert=${files.certPath}`,
    `--${prefix}-tls-key=${files.keyPath}`,
    `--${prefix}-tls-ca=${files.caPath}`,
  ];
  const member = (at: number) =>
    start([
      'node',
      `--name=m${at + 1}`,
      `--data-dir=${directory.path}/m${at + 1}`,
      `--listen-client=127.0.0.1:${port + 2 * at}`,
      `--listen-peer=127.0.0.1:${port + 2 * at + 1}`,
      `--initial-cluster=${endpoints.map((endpoint, index) => `m${index + 1}=${endpoint}`).join(',')}`,
      ...tls('client'),
      ...tls('peer'),
      '--client-tls-require-client-cert',
    ]);
  await using _first = member(0);
  await using _second = member(1);

  const [ca, cert, key] = [files.caPath, files.certPath, files.keyPath].map((file) => readFileSync(file, 'utf8'));
  const client = createClient({ endpoints, fetch: tlsFetch({ ca, cert, key }) });
  for (const endpoint of endpoints) {
    await until(`${endpoint} to serve`, async () => (await client.at(endpoint).get('secret')) === null, {
      retryOnError: true,
    });
  }
  const { revision } = await client.put('secret', 'x');
  assert.equal((await client.at(endpoints[1]!).get('secret'))?.modRevision, revision);

  const shared = [`--endpoints=${endpoints.join(',')}`];
  const own = [`--cert=${files.certPath}`, `--key=${files.keyPath}`];
  const known = await run(['member', 'list', ...shared, `--ca=${files.caPath}`, ...own]);
  assert.equal(known.code, 0, known.stderr);
  for (const missing of [own, [`--ca=${files.caPath}`]]) {
    const { code, stdout, stderr } = await run(['get', 'secret', ...shared, '--timeout=2s', ...missing]);
    assert.deepEqual([code, stdout], [1, '']);
    assert.match(stderr, /^quorate: no member answered: .*\n$/);
  }
});

test('an unusable certificate file is reported as such, not as an unreachable member', async (t) => {
  const files = makeTlsPaths(t);
  await issue(await makeCa('quorate test'), files, ['127.0.0.1']);
  const { certPath, keyPath, caPath } = files;
  const binary = `${caPath}.der`;
  writeFileSync(binary, new X509Certificate(readFileSync(caPath)).raw);
  const cases: readonly [args: readonly string[], why: string][] = [
    [[`--ca=${keyPath}`], `${keyPath}: it contains no PEM certificate`],
    [[`--ca=${binary}`], `${binary}: it is not UTF-8: convert it to PEM in UTF-8`],
    [[`--cert=${certPath}`, `--key=${caPath}`], `${caPath}: it contains no PEM private key`],
    [[`--cert=${caPath}`, `--key=${keyPath}`, `--ca=${caPath}`], `${keyPath}: it is not the private key of ${caPath}`],
  ];
  for (const [args, why] of cases) {
    const { code, stderr } = await run(['get', 'a', '--endpoints=https://127.0.0.1:1', ...args]);
    assert.deepEqual([code, stderr], [1, `quorate: cannot use ${why}\n`]);
  }
});

test('only administrative requests need the admin token', async () => {
  await using directory = await temporaryDirectory();
  const tokenFile = `${directory.path}/token`;
  writeFileSync(tokenFile, 'correct-horse-battery-staple\n');
  const port = await freePorts(2);
  await using _member = start([
    'node',
    '--name=m1',
    `--data-dir=${directory.path}/m1`,
    `--listen-client=127.0.0.1:${port}`,
    `--listen-peer=127.0.0.1:${port + 1}`,
    '--bootstrap-expect=1',
    `--admin-token-file=${tokenFile}`,
  ]);
  const shared = [`--endpoints=http://127.0.0.1:${port}`, '--timeout=30s'];
  assert.equal((await run(['put', 'a', '1', ...shared])).code, 0);
  const refused = await run(['snapshot', 'save', `${directory.path}/backup`, ...shared]);
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /^quorate: .*administrative call.*; check --user, --token-file, or --cert and --key\n$/);
  const asUser = await run(['auth', 'enable', ...shared, '--user=root:secret']);
  assert.match(asUser.stderr, /^quorate: authentication is not enabled, so no user can log in; .* the admin token/);
  const allowed = await run(['snapshot', 'save', `${directory.path}/backup`, ...shared, `--token-file=${tokenFile}`]);
  assert.equal(allowed.code, 0, allowed.stderr);
});
