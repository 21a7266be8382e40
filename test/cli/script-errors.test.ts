import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { CLI } from '../../tools/test-runner/programs-under-test.ts';
import { run } from './testing/program.ts';

test('a script can tell a missing key, a failed condition and an outage apart', async (t) => {
  const api = await startTestApi(t);
  await api.put('/v1/kv/empty', '');
  const quorate = (...args: string[]) => run([...args, `--endpoints=${api.url}`]);
  const failure = async (...args: string[]) => {
    const { code, stdout, stderr } = await quorate(...args, '--json');
    assert.equal(stdout, '');
    assert.match(stderr, /^quorate: /);
    return [code, JSON.parse(stderr.trimEnd().split('\n').at(-1)!).error.code];
  };
  assert.deepEqual(await failure('get', 'missing'), [1, 'key_not_found']);
  assert.deepEqual(await failure('put', 'empty', 'x', '--if-absent'), [1, 'precondition_failed']);
  assert.deepEqual(await failure('get', 'a', '--revision=x'), [2, 'usage']);
  assert.deepEqual(await failure('import', import.meta.dirname), [1, 'failed']);

  assert.partialDeepStrictEqual(await quorate('get', 'missing', '--default=x'), { code: 0, stdout: 'x' });
  assert.partialDeepStrictEqual(await quorate('get', 'empty', '--default=x'), { code: 0, stdout: '' });
  const { stdout } = await quorate('get', 'missing', '--default', '', '--json');
  assert.deepEqual(JSON.parse(stdout), { key: 'missing', value: '', is_default: true });

  await api.server.close(0);
  assert.deepEqual(await failure('get', 'missing', '--default=x', '--timeout=500ms'), [1, 'unreachable']);
});

test('an import refuses a failed download, even if the pipe has a file name', async (t) => {
  const { url } = await startTestApi(t);
  const script = `echo '{"title":"Not Found","status":404}' | "$@" import /dev/stdin --endpoints=${url}`;
  const importing = promisify(execFile)('sh', ['-c', script, 'sh', process.execPath, CLI]);
  await assert.rejects(importing, { code: 1, stderr: /looks like an error response/ });
});

test('no error repeats the credentials of a URL', async () => {
  for (const args of [
    ['get', 'a', '--json', '--endpoint=http://me:se/cret@127.0.0.1:1'],
    ['backup', 'list', '--from=s3://me:se cret@bucket/backups'],
    ['backup', 'list', '--from=s3://bucket', '--s3-endpoint=http://me:secret@127.0.0.1:1'],
    ['node', '--name=m1', '--join=htp://me:secret@127.0.0.1:1'],
  ]) {
    const { code, stdout, stderr } = await run(args);
    assert.notEqual(code, 0);
    assert.match(stderr, /\*\*\*@|must not contain credentials/);
    assert.doesNotMatch(stdout + stderr, /cret/);
  }
});
