/** Runs commands on a system whose dynamic loader refuses RocksDB's binding. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

const OLD_LIBSTDCXX = "/lib64/libstdc++.so.6: version `GLIBCXX_3.4.30' not found";

async function runWithLoaderError(
  args: readonly string[],
  message: string,
  code = 'ERR_DLOPEN_FAILED',
): Promise<string> {
  const hook = `process.dlopen = () => { throw Object.assign(new Error(), ${JSON.stringify({ message, code })}); };`;
  const ended = await run(args, { env: { NODE_OPTIONS: `--import=data:text/javascript;base64,${btoa(hook)}` } });
  assert.match(ended.stderr, /^quorate: cannot load RocksDB: .*\n$/);
  assert.equal(ended.code, 1);
  return ended.stderr;
}

for (const command of ['node --name=m --bootstrap-expect=1', 'etcd', 'etcd check']) {
  test(`quorate ${command} prints the loader's message once`, async () => {
    await using directory = await temporaryDirectory();
    const output = await runWithLoaderError([...command.split(' '), `--data-dir=${directory.path}`], OLD_LIBSTDCXX);
    assert.ok(output.includes(OLD_LIBSTDCXX), output);
  });
}

test('quorate up starts no member, and names the remedy for each cause', async () => {
  await using directory = await temporaryDirectory();
  const up = ['up', `--port=${await freePorts(6)}`, `--data-dir=${directory.path}`];
  assert.match(await runWithLoaderError(up, OLD_LIBSTDCXX), /GCC 12.*LD_LIBRARY_PATH/);
  assert.match(await runWithLoaderError(up, "libc.so.6: version `GLIBC_2.33' not found"), /requires glibc 2\.34/);
  assert.match(await runWithLoaderError(up, 'libatomic.so.1: cannot open shared object file'), /package libatomic1/);
  assert.match(await runWithLoaderError(up, 'file too short'), /file too short\. Reinstall/);
  assert.match(await runWithLoaderError(up, '', 'MODULE_NOT_FOUND'), /no build for this system.*Alpine/);
});
