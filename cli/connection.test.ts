import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Command } from 'commander';
import { issueCa, issueClientCertificate } from '../operator/certificates/issue.ts';
import { addConnectionOptions, type ConnectionOptions, clientOptions } from './connection.ts';

const directory = mkdtempSync(join(tmpdir(), 'quorate-connection-'));
after(() => rmSync(directory, { recursive: true }));
const file = (content: string): string => {
  const path = join(directory, content);
  writeFileSync(path, content);
  return path;
};

/** The client's credentials for these variables and arguments. */
async function identity(env: Readonly<Record<string, string>>, args: readonly string[], name = 'get'): Promise<object> {
  Object.assign(process.env, env);
  try {
    let given: ConnectionOptions | undefined;
    const command = addConnectionOptions(new Command(name)).action((options: ConnectionOptions) => {
      given = options;
    });
    await command.parseAsync([...args], { from: 'user' });
    const { user, password, token } = await clientOptions(given!);
    if (typeof token === 'function') return { token: await token() };
    return { user, password: typeof password === 'function' ? await password() : password };
  } finally {
    for (const name of Object.keys(env)) delete process.env[name];
  }
}

test('credentials on the command line override those in the environment', async () => {
  const [token, password] = [file('a-token'), file('typed')];
  const user = { QUORATE_USER: 'root:from-env' };
  assert.deepEqual(await identity(user, []), { user: 'root', password: 'from-env' });
  assert.deepEqual(await identity(user, [`--token-file=${token}`]), { token: 'a-token' });
  assert.deepEqual(await identity({ QUORATE_PASSWORD_FILE: password }, [`--token-file=${token}`]), {
    token: 'a-token',
  });
  assert.deepEqual(await identity(user, [`--password-file=${password}`]), { user: 'root', password: 'typed' });
  assert.deepEqual(await identity({ QUORATE_TOKEN_FILE: token }, ['--user=alice:hers']), {
    user: 'alice',
    password: 'hers',
  });
});

test("a command stops if only etcdctl's variables name its cluster, unless that is the default cluster", async (t) => {
  t.mock.method(process.stderr, 'write', () => true);
  const elsewhere = { ETCDCTL_ENDPOINTS: '127.0.0.1:2379,https://etcd.example:2379' };
  for (const env of [elsewhere, { ETCDCTL_ENDPOINTS: '127.0.0.1:12379' }, { ETCDCTL_DISCOVERY_SRV: 'example' }])
    await assert.rejects(identity(env, []), { exitCode: 2, message: /^ETCDCTL_\w+ is set.* QUORATE_ENDPOINTS/ });
  await identity(elsewhere, [], 'health');
  await identity(elsewhere, ['--endpoints=127.0.0.1:2379']);
  await identity({ ...elsewhere, QUORATE_ENDPOINTS: '127.0.0.1:2379' }, []);
  for (const ETCDCTL_ENDPOINTS of ['', 'http://localhost:2379/', '127.0.0.1:2379, 127.0.0.1:2381,127.0.0.1:2383'])
    await identity({ ETCDCTL_ENDPOINTS }, []);
});

test('an empty variable is ignored if something else names the cluster, and by a health check', async () => {
  const empty = { QUORATE_ENDPOINTS: '', QUORATE_CONNECTION: '' };
  await assert.rejects(parsed(empty), { exitCode: 2, message: /^QUORATE_ENDPOINTS is empty/ });
  await identity(empty, [], 'health');
  assert.deepEqual((await parsed(empty, '--endpoints=flag:1')).endpoints, ['http://flag:1']);
  const QUORATE_CONNECTION = connectionFile('plain.json', {});
  assert.deepEqual((await parsed({ ...empty, QUORATE_CONNECTION })).endpoints, ['https://file:2379']);
});

test('an endpoint with credentials is refused, and the error does not repeat them', async () => {
  for (const endpoints of ['http://me:secret@a:2379', 'me:secret@a:2379', 'http://a:1,http://me:secret,#/ @a'])
    await assert.rejects(identity({}, [`--endpoints=${endpoints}`]), { exitCode: 2, message: /^(?!.*secret).*--user/ });
});

test('--password-file is read again for each login', async () => {
  const passwordFile = file('old');
  const options = { endpoints: [], timeout: 1, user: { name: 'app', password: null }, passwordFile };
  const { password } = await clientOptions(options);
  writeFileSync(passwordFile, 'new');
  assert.ok(typeof password === 'function');
  assert.equal(await password(), 'new');
});

test('only an explicit --timeout ends a transfer that makes progress', async () => {
  const excludesTransfers = async (...args: string[]) => {
    const command = addConnectionOptions(new Command('export')).action(() => undefined);
    await command.parseAsync(args, { from: 'user' });
    return (await clientOptions(command.opts<ConnectionOptions>())).timeoutExcludesTransfers;
  };
  assert.equal(await excludesTransfers(), true);
  assert.equal(await excludesTransfers('--timeout=5s'), false);
});

/** The options for these variables and arguments. */
async function parsed(env: Readonly<Record<string, string>>, ...args: string[]): Promise<ConnectionOptions> {
  Object.assign(process.env, env);
  try {
    const command = addConnectionOptions(new Command('get')).action(() => undefined);
    return (await command.parseAsync(args, { from: 'user' })).opts<ConnectionOptions>();
  } finally {
    for (const name of Object.keys(env)) delete process.env[name];
  }
}

function connectionFile(name: string, fields: object): string {
  const path = join(directory, name);
  writeFileSync(path, JSON.stringify({ endpoints: ['https://file:2379'], ...fields }));
  return path;
}

test('flags override a connection file, but variables never do', async () => {
  const path = connectionFile('tls.json', { cert: 'a.crt', key: 'a.key' });
  const leftovers = { QUORATE_ENDPOINTS: 'http://other:1', QUORATE_CA: 'other.crt', QUORATE_USER: 'root:secret' };
  const { endpoints, ca, cert, user } = await parsed(leftovers, `--connection=${path}`);
  assert.deepEqual(
    [endpoints, ca, cert, user],
    [['https://file:2379'], undefined, join(directory, 'a.crt'), undefined],
  );

  const chosen = { QUORATE_CONNECTION: path };
  await assert.rejects(parsed({ ...leftovers, ...chosen }), /QUORATE_ENDPOINTS conflicts with .*tls\.json/);
  const mixed = await parsed({ ...leftovers, ...chosen }, '--endpoints=flag:1');
  assert.deepEqual([mixed.endpoints, mixed.ca, mixed.user?.name], [['https://flag:1'], 'other.crt', 'root']);
  await parsed({ ...chosen, ETCDCTL_ENDPOINTS: 'https://etcd:2379' });
});

test("another identity replaces the file's whole identity", async () => {
  const withUser = `--connection=${connectionFile('user.json', { user: 'app', 'password-file': file('apps') })}`;
  const withToken = `--connection=${connectionFile('token.json', { 'token-file': file('files-token') })}`;
  assert.equal((await parsed({}, withUser, '--user=root')).passwordFile, undefined);
  assert.deepEqual(await identity({}, [withUser, `--token-file=${file('a-token')}`]), { token: 'a-token' });
  assert.deepEqual(await identity({}, [withToken]), { token: 'files-token' });
  assert.deepEqual(await identity({}, [withToken, '--user=root:secret']), { user: 'root', password: 'secret' });
  const { user, passwordFile } = await parsed({}, withUser, '--password-file=typed');
  assert.deepEqual([user?.name, passwordFile], ['app', 'typed']);
});

test('an expired certificate is reported once, and only if it is used', async (t) => {
  const validity = { nowMs: Date.UTC(2020, 0, 1), lifetimeMs: 3_600_000 };
  const { certificatePem, keyPem } = await issueClientCertificate(await issueCa('ca', validity), 'app', validity);
  const pem = join(directory, 'expired.pem');
  writeFileSync(pem, certificatePem + keyPem);
  const write = t.mock.method(process.stderr, 'write', () => true);
  const connectTo = (endpoint: string) => clientOptions({ endpoints: [endpoint], timeout: 1, cert: pem, key: pem });
  await connectTo('http://127.0.0.1:1');
  assert.equal(write.mock.callCount(), 0);
  await connectTo('https://127.0.0.1:1');
  await connectTo('https://127.0.0.1:1');
  assert.equal(write.mock.callCount(), 1);
  assert.match(String(write.mock.calls[0]!.arguments[0]), /expired\.pem expired on 2020-01-01T01:00:00Z/);
});
