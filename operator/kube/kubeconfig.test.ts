import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { KubeConfig } from '@kubernetes/client-node';
import { stringify } from 'yaml';
import { requestOptions } from './api-server.ts';
import { kubeconfigApiServer, kubeconfigFiles } from './kubeconfig.ts';

let directory: string;

before(async () => {
  directory = await mkdtemp(path.join(tmpdir(), 'quorate-kubeconfig-'));
});

after(() => rm(directory, { recursive: true }));

interface Parts {
  readonly cluster?: object;
  readonly user?: object;
  readonly current?: string;
  readonly name?: string;
}

async function fileWith({ cluster = {}, user = {}, current = 'dev', name = 'dev' }: Parts): Promise<string> {
  const file = path.join(directory, `${Math.random()}.yaml`);
  const content = {
    'current-context': current,
    contexts: [{ name, context: { cluster: 'c', user: 'u', namespace: 'team' } }],
    clusters: [{ name: 'c', cluster: { server: 'https://127.0.0.1:6443/', ...cluster } }],
    users: [{ name: 'u', user }],
  };
  await writeFile(file, stringify(content));
  return file;
}

test('certificates can be inline or in separate files', async () => {
  await writeFile(path.join(directory, 'ca.crt'), 'the CA');
  const base64 = (text: string) => Buffer.from(text).toString('base64');
  const file = await fileWith({
    cluster: { 'certificate-authority': 'ca.crt', 'tls-server-name': 'kubernetes' },
    user: { 'client-certificate-data': base64('the certificate'), 'client-key-data': base64('the key') },
  });
  const server = await kubeconfigApiServer({ files: [file] });
  assert.equal(server.url, 'https://127.0.0.1:6443');
  assert.equal(server.namespace, 'team');
  const { ca, cert, key, ...rest } = await server.tls();
  assert.deepEqual([ca, cert, key].map(String), ['the CA', 'the certificate', 'the key']);
  assert.deepEqual(rest, { servername: 'kubernetes', allowPartialTrustChain: true });
  assert.deepEqual(await server.credentials(false), {});
});

test('a kubeconfig can be UTF-16, but only with a byte order mark', async () => {
  const file = await fileWith({});
  const text = await readFile(file, 'utf8');
  await writeFile(file, `\ufeff${text}`, 'utf16le');
  assert.equal((await kubeconfigApiServer({ files: [file] })).namespace, 'team');
  await writeFile(file, text, 'utf16le');
  await assert.rejects(kubeconfigApiServer({ files: [file] }), /kubeconfig .*: it is not UTF-8/);
});

test('the certificates of a kubeconfig can be UTF-16, but only with a byte order mark', async () => {
  const utf16 = (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le');
  const caFile = path.join(directory, 'utf-16.crt');
  await writeFile(caFile, utf16('the CA'));
  const file = await fileWith({
    cluster: { 'certificate-authority': caFile },
    user: {
      'client-certificate-data': utf16('the certificate').toString('base64'),
      'client-key-data': utf16('the key').toString('base64'),
    },
  });
  const server = await kubeconfigApiServer({ files: [file] });
  const { ca, cert, key } = await server.tls();
  assert.deepEqual([ca, cert, key].map(String), ['the CA', 'the certificate', 'the key']);
  await writeFile(caFile, 'the CA', 'utf16le');
  await assert.rejects(server.tls(), /certificate-authority is not UTF-8/);
});

test('tokens, impersonation and insecure-skip-tls-verify are supported', async () => {
  const file = await fileWith({ cluster: { 'insecure-skip-tls-verify': true }, user: { token: 't', as: 'other' } });
  const server = await kubeconfigApiServer({ files: [file] });
  assert.deepEqual(await server.credentials(false), { authorization: 'Bearer t', 'impersonate-user': 'other' });
  assert.deepEqual(await server.tls(), { rejectUnauthorized: false });
});

test('impersonation sends groups and all other headers that client-go sends', async () => {
  const other = {
    as: 'other',
    'as-uid': 'u1',
    'as-groups': ['dev', 'ops'],
    'as-user-extra': { 'a.example/Team': ['a'] },
  };
  const server = await kubeconfigApiServer({ files: [await fileWith({ user: other })] });
  assert.deepEqual(await server.credentials(false), {
    'impersonate-user': 'other',
    'impersonate-uid': 'u1',
    'impersonate-group': ['dev', 'ops'],
    'impersonate-extra-a.example%2FTeam': ['a'],
  });
  const nameless = await fileWith({ user: { token: 't', 'as-groups': ['dev'] } });
  await assert.rejects(kubeconfigApiServer({ files: [nameless] }), /user u: .* require as, the user to impersonate/);
});

test('a token file is read every time, and a context may have no user', async () => {
  const token = path.join(directory, 'token');
  await writeFile(token, 'first\n');
  const server = await kubeconfigApiServer({ files: [await fileWith({ user: { tokenFile: 'token', token: 'old' } })] });
  assert.deepEqual(await server.credentials(false), { authorization: 'Bearer first' });
  await writeFile(token, 'second');
  assert.deepEqual(await server.credentials(false), { authorization: 'Bearer second' });
  const anonymous = path.join(directory, 'anonymous.yaml');
  const contexts = [{ name: 'dev', context: { cluster: 'c' } }];
  const clusters = [{ name: 'c', cluster: { server: 'http://127.0.0.1:8001' } }];
  await writeFile(anonymous, stringify({ 'current-context': 'dev', contexts, clusters }));
  assert.deepEqual(await (await kubeconfigApiServer({ files: [anonymous] })).credentials(false), {});
});

/** A plugin that reports its number of runs and its input. */
const plugin = `
  const file = process.env.COUNT_FILE;
  const { existsSync, readFileSync, writeFileSync } = require('node:fs');
  const count = existsSync(file) ? Number(readFileSync(file, 'utf8')) + 1 : 1;
  writeFileSync(file, String(count));
  const { apiVersion, spec } = JSON.parse(process.env.KUBERNETES_EXEC_INFO);
  const token = [count, apiVersion, spec.interactive, spec.cluster?.server].join(' ');
  console.log(JSON.stringify({ status: { token, expirationTimestamp: process.env.ENDS } }));`;

function execWith(countFile: string, change: object = {}, ends = '2999-01-01T00:00:00Z'): object {
  const env = [
    { name: 'COUNT_FILE', value: path.join(directory, countFile) },
    { name: 'ENDS', value: ends },
  ];
  const apiVersion = 'client.authentication.k8s.io/v1beta1';
  return {
    exec: { apiVersion, command: process.execPath, args: ['-e', plugin], env, interactiveMode: 'Never', ...change },
  };
}

test('an exec plugin gets the same input as from client-go, and reruns only for a new token', async () => {
  const file = await fileWith({ user: execWith('count', { provideClusterInfo: true }) });
  const server = await kubeconfigApiServer({ files: [file] });
  const reported = 'client.authentication.k8s.io/v1beta1 false https://127.0.0.1:6443';
  const [first, second] = await Promise.all([server.credentials(false), server.credentials(false)]);
  assert.deepEqual(
    [first, second],
    [{ authorization: `Bearer 1 ${reported}` }, { authorization: `Bearer 1 ${reported}` }],
  );
  for (const renewed of await Promise.all([server.credentials(true), server.credentials(true)])) {
    assert.deepEqual(renewed, { authorization: `Bearer 2 ${reported}` });
  }
  const expired = await kubeconfigApiServer({ files: [await fileWith({ user: execWith('ended', {}, '2000-01-01') })] });
  await expired.credentials(false);
  assert.match(String((await expired.credentials(false))['authorization']), /^Bearer 2 /);
});

test('the error for a missing or failing exec plugin has its name and hint', async () => {
  const failure = async (change: object) => {
    const server = await kubeconfigApiServer({ files: [await fileWith({ user: execWith('failed', change) })] });
    return server.credentials(false);
  };
  // An unreadable directory on the user's PATH would turn the error into EACCES.
  const env = [{ name: 'PATH', value: import.meta.dirname }];
  await assert.rejects(failure({ command: 'no-such-plugin', env, installHint: 'Install it.' }), {
    message: 'kubeconfig: exec plugin no-such-plugin is not installed. Install it.',
  });
  await assert.rejects(failure({ args: ['-e', 'process.exit(3)'] }), /failed \(exit code 3\)/);
  await assert.rejects(failure({ args: ['-e', 'console.log("secret")'] }), /printed no credential$/);
});

test('an exec plugin does not run if the user has a token or a certificate', async () => {
  const exec = { command: './not-installed' };
  await writeFile(path.join(directory, 'stored-token'), 't');
  for (const stored of [{ token: 't' }, { tokenFile: 'stored-token' }]) {
    const server = await kubeconfigApiServer({ files: [await fileWith({ user: { exec, ...stored } })] });
    assert.deepEqual(await server.credentials(true), { authorization: 'Bearer t' });
  }
  const user = { exec, 'client-certificate-data': btoa('c'), 'client-key-data': btoa('k') };
  const server = await kubeconfigApiServer({ files: [await fileWith({ user })] });
  assert.deepEqual(await server.tls(), { cert: Buffer.from('c'), key: Buffer.from('k') });
});

test('the first file that defines a name wins, and the context can be selected', async () => {
  const one = await fileWith({ name: 'one', current: '', cluster: { server: 'https://one:1' } });
  const two = await fileWith({ name: 'two', current: 'two', cluster: { server: 'https://two:2' } });
  assert.deepEqual(kubeconfigFiles({ KUBECONFIG: `${one}${path.delimiter}${two}` }), [one, two]);
  assert.equal((await kubeconfigApiServer({ files: [one, two] })).url, 'https://one:1');
  assert.equal((await kubeconfigApiServer({ files: [two, one], context: 'one' })).url, 'https://two:2');
  assert.deepEqual(kubeconfigFiles({ HOME: '/home/me' }), ['/home/me/.kube/config']);
  assert.equal((await kubeconfigApiServer({ files: [path.join(directory, 'absent'), two] })).url, 'https://two:2');
});

test('invalid entries that are not in use, and empty files, are ignored', async () => {
  const [unused, empty] = [path.join(directory, 'unused.yaml'), path.join(directory, 'empty.yaml')];
  await writeFile(
    unused,
    stringify({ contexts: [{ name: 'old', context: {} }], clusters: [{ name: 'x' }], users: [null] }),
  );
  await writeFile(empty, '');
  const files = [empty, unused, await fileWith({})];
  assert.equal((await kubeconfigApiServer({ files })).namespace, 'team');
  await assert.rejects(kubeconfigApiServer({ files, context: 'old' }), /unused.yaml: context old: cluster is missing$/);
});

test('a plain HTTP server receives impersonation but no credentials', async () => {
  for (const user of [{ token: 't' }, execWith('plain')]) {
    const file = await fileWith({ cluster: { server: 'http://127.0.0.1:8001' }, user: { ...user, as: 'other' } });
    const server = await kubeconfigApiServer({ files: [file] });
    assert.deepEqual(await server.credentials(false), { 'impersonate-user': 'other' });
  }
});

test('an exec plugin can supply a client certificate', async () => {
  const args = ['-p', 'JSON.stringify({ status: { clientCertificateData: "c", clientKeyData: "k" } })'];
  const server = await kubeconfigApiServer({ files: [await fileWith({ user: execWith('certificate', { args }) })] });
  assert.deepEqual(await server.tls(), { cert: Buffer.from('c'), key: Buffer.from('k') });
});

test('missing entries and unsupported features are reported', async () => {
  const refused = async (parts: Parts, message: RegExp) =>
    assert.rejects(kubeconfigApiServer({ files: [await fileWith(parts)] }), message);
  await refused({ current: 'none' }, /context "none" not found; set one with kubectl config/);
  await refused({ cluster: { 'proxy-url': 'ftp://proxy' } }, /cluster c: proxy-url must be an http:/);
  await refused({ cluster: { server: 6443 } }, /\.yaml: cluster c: server is missing$/);
  await refused({ cluster: { server: 'localhost:6443' } }, /cluster c: server must be an https:/);
  await refused({ user: { username: 'me', password: 'secret' } }, /passwords are not supported/);
  await refused({ user: { 'auth-provider': { name: 'gcp' } } }, /auth-provider is not supported; use an exec plugin/);
  const absent = path.join(directory, 'absent');
  await assert.rejects(
    kubeconfigApiServer({ files: [absent] }),
    /^Error: no kubeconfig found at .*absent: set KUBECONFIG/,
  );
});

/** The headers that the plain library sends for a kubeconfig. */
async function plainHeaders(file: string): Promise<unknown> {
  const config = new KubeConfig();
  config.loadFromFile(file);
  return (await requestOptions(config.getCurrentCluster()!, config.getCurrentUser()!)).headers;
}

test('plain client-node omits impersonated groups', async () => {
  const file = await fileWith({ user: { as: 'other', 'as-groups': ['dev'] } });
  assert.deepEqual(await plainHeaders(file), { 'Impersonate-User': 'other' });
});

test('plain client-node gives an exec plugin no KUBERNETES_EXEC_INFO', async () => {
  const file = await fileWith({ user: execWith('library', { provideClusterInfo: true }) });
  await assert.rejects(plainHeaders(file), /"undefined" is not valid JSON/);
});

test('plain client-node rejects a name that two files define', async () => {
  const [one, two] = [new KubeConfig(), new KubeConfig()];
  for (const config of [one, two]) config.loadFromFile(await fileWith({}));
  assert.throws(() => one.mergeConfig(two), /Duplicate cluster: c/);
});
