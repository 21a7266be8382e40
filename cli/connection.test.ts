import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Command } from 'commander';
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
