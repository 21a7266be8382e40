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
async function identity(env: Readonly<Record<string, string>>, args: readonly string[]): Promise<object> {
  Object.assign(process.env, env);
  try {
    let given: ConnectionOptions | undefined;
    const command = addConnectionOptions(new Command('get')).action((options: ConnectionOptions) => {
      given = options;
    });
    await command.parseAsync([...args], { from: 'user' });
    const { user, password, token } = await clientOptions(given!);
    return typeof token === 'function' ? { token: await token() } : { user, password };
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

test('only an explicit --timeout ends a transfer that makes progress', async () => {
  const excludesTransfers = async (...args: string[]) => {
    const command = addConnectionOptions(new Command('export')).action(() => undefined);
    await command.parseAsync(args, { from: 'user' });
    return (await clientOptions(command.opts<ConnectionOptions>())).timeoutExcludesTransfers;
  };
  assert.equal(await excludesTransfers(), true);
  assert.equal(await excludesTransfers('--timeout=5s'), false);
});
