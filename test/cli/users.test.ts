// @test {"releaseOnly": true}

/** Managing users and roles with only the CLI and a terminal. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { text } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { UpCluster } from './testing/cluster.ts';
import { run } from './testing/program.ts';

describe('users, roles and permissions', () => {
  let cluster: UpCluster;
  let directory: Awaited<ReturnType<typeof temporaryDirectory>>;
  let passwords: { root: string; app: string };
  const root = ['--user=root:secret'];

  before(async () => {
    cluster = await UpCluster.start(1);
    directory = await temporaryDirectory();
    passwords = { root: `${directory.path}/root`, app: `${directory.path}/app` };
    await writeFile(passwords.root, 'secret\n');
    await writeFile(passwords.app, 'with a space:and a colon\r\n');
  });
  after(async () => {
    await cluster[Symbol.asyncDispose]();
    await directory[Symbol.asyncDispose]();
  });

  const ok = async (args: readonly string[], input?: string): Promise<string> => {
    const { code, stdout, stderr } = await cluster.run(args, input);
    assert.equal(code, 0, `quorate ${args.join(' ')}: ${stderr}`);
    return stdout;
  };
  const refused = async (args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await cluster.run(args);
    assert.deepEqual([code, stdout], [1, ''], args.join(' '));
    assert.match(stderr, /^quorate: .*\n$/);
    return stderr;
  };

  test('enabling authentication needs root, and then every request needs a user', async () => {
    assert.equal(await ok(['auth', 'status']), 'disabled: requests need no user\n');
    assert.match(await refused(['auth', 'enable']), /root user does not exist: add it with: quorate user add root/);
    await ok(['user', 'add', 'root', '--new-password-file=-'], 'secret\n');
    const enabled = await cluster.run(['auth', 'enable']);
    assert.equal(enabled.code, 0, enabled.stderr);
    assert.match(enabled.stderr, /does not protect the peer port, which has no TLS \(http:/);
    assert.equal(JSON.parse(await ok(['auth', 'status', '--json'])).enabled, true);
    assert.match(await refused(['get', 'a']), /authentication is enabled.*; check --user/);
    const nameless = await cluster.run(['get', 'a', `--password-file=${passwords.root}`]);
    assert.equal(nameless.stderr, 'quorate: --password-file requires --user\n');
    assert.match(await refused(['user', 'list']), /user name is empty; check --user/);
    assert.match(
      await refused(['put', 'a', '1', '--user=root:wrong']),
      /^quorate: authentication failed, invalid user ID or password;/,
    );
    await ok(['put', 'a', '1', ...root]);
    await ok(['put', 'a', '1', '--user=root', `--password-file=${passwords.root}`]);
    const { code } = await run(['get', 'a'], { env: { ...cluster.env, QUORATE_USER: 'root:secret' } });
    assert.equal(code, 0);
    await ok(['auth', 'enable', ...root]);
    assert.match(await refused(['user', 'delete', 'root', ...root]), /the root user and the root role are required/);
  });

  test('a user has the permissions of its roles', async () => {
    await ok(['user', 'add', 'app', `--new-password-file=${passwords.app}`, ...root]);
    await ok(['role', 'add', 'app', ...root]);
    await ok(['role', 'grant-permission', 'app', 'readwrite', 'app/', '--prefix', ...root]);
    await ok(['role', 'grant-permission', 'app', 'read', 'a', ...root]);
    await ok(['user', 'grant-role', 'app', 'app', ...root]);
    const app = ['--user=app', `--password-file=${passwords.app}`];
    await ok(['put', 'app/x', '1', ...app]);
    assert.equal(await ok(['get', 'a', ...app]), '1');
    assert.match(await refused(['put', 'a', '1', ...app]), /user 'app' lacks write permission on key 'a'/);
    assert.match(await refused(['user', 'list', ...app]), /permission denied/);
    const table = 'ROLE  RIGHT      KEYS\napp   read       a\napp   readwrite  app/ --prefix\n';
    assert.equal(await ok(['user', 'get', 'app', ...app]), table);
    assert.equal(await ok(['role', 'get', 'app', ...app]), table.replace(/^(ROLE|app) +/gm, ''));
    assert.match(await ok(['user', 'get', 'root', ...root]), /^root +readwrite +--all$/m);
    assert.deepEqual(JSON.parse(await ok(['user', 'list', '--json', ...root])), ['app', 'root']);
    await ok(['role', 'revoke-permission', 'app', 'app/', '--prefix', ...root]);
    assert.match(await refused(['get', 'app/x', ...app]), /lacks read permission/);
    await ok(['user', 'revoke-role', 'app', 'app', ...root]);
    assert.match(await refused(['get', 'a', ...app]), /lacks read permission/);
    await ok(['role', 'delete', 'app', ...root]);
    assert.equal(await ok(['role', 'list', ...root]), '');
    await ok(['user', 'delete', 'app', ...root]);
    assert.match(await refused(['user', 'delete', 'app', ...root]), /user name not found/);
  });

  test('prompts for a password without echo', async () => {
    const added = await onTerminal(['user', 'add', 'me', ...root], ['typed', 'typed']);
    assert.match(added, /new password for me: \r\nrepeat the password: \r\nadded user 'me'/);
    assert.match(
      await onTerminal(['get', 'a', '--user=me'], ['typed']),
      /^password for me: \r\n.*lacks read permission/,
    );
    assert.match(await onTerminal(['user', 'passwd', 'me', ...root], ['one', 'two']), /the passwords do not match/);
    // A session leader has no controlling terminal, wherever the tests were started.
    const alone = spawn(process.execPath, ['cli/main.ts', 'get', 'a', '--user=me'], { detached: true });
    const [why] = await Promise.all([text(alone.stderr), once(alone, 'close')]);
    assert.equal(why, 'quorate: cannot prompt for the password without a terminal: use --password-file\n');
  });

  /** Runs the program in its own terminal, and types a line at each prompt. */
  async function onTerminal(args: readonly string[], lines: readonly string[]): Promise<string> {
    const command = [process.execPath, 'cli/main.ts', ...args].map((word) => `'${word}'`).join(' ');
    const child = spawn('script', ['--quiet', '--return', '--command', command, '/dev/null'], {
      env: { ...process.env, ...cluster.env },
    });
    let output = '';
    let typed = 0;
    child.stdout.setEncoding('utf8').on('data', (piece: string) => {
      output += piece;
      if (typed < lines.length && output.split(': ').length > typed + 1) child.stdin.write(`${lines[typed++]}\r`);
    });
    await once(child, 'close');
    return output;
  }

  test('disabling authentication admits every client again', async () => {
    await ok(['auth', 'disable', ...root]);
    assert.equal(await ok(['get', 'a']), '1');
  });
});
