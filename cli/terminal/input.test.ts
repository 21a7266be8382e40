import assert from 'node:assert/strict';
import { mkdtemp, open, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { readCaCertificates } from '../../node/transport/tls/pem-files.ts';
import { readInput } from './input.ts';
import { reportError } from './report-error.ts';

const WHY = 'permission denied: fix the file permissions, or run as a user with access';

/** A file that this process cannot read until the test ends. */
async function closedFile(t: TestContext): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-input-'));
  const file = join(directory, 'file');
  await writeFile(file, '', { mode: 0 });
  // Tests may run as root, which ignores permissions.
  const isRoot = process.geteuid!() === 0;
  if (isRoot) process.seteuid!(65_534);
  t.after(async () => {
    if (isRoot) process.seteuid!(0);
    await rm(directory, { recursive: true });
  });
  return file;
}

test('an unreadable file produces an error with a remedy', async (t) => {
  const file = await closedFile(t);
  await assert.rejects(readInput(file), { name: 'UserError', message: `cannot read ${file}: ${WHY}` });
  assert.throws(() => readCaCertificates(file), { name: 'TlsFileError', message: `cannot use ${file}: ${WHY}` });

  const written = t.mock.method(process.stderr, 'write', () => true);
  const { exitCode } = process;
  reportError('quorate', await open(file).catch((error: unknown) => error), {
    expected: new Set(),
    hintFor: () => null,
  });
  process.exitCode = exitCode;
  t.mock.restoreAll();
  assert.deepEqual(written.mock.calls[0]?.arguments, [`quorate: cannot use ${file}: ${WHY}\n`]);
});
