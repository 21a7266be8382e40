// @test {"needs": ["curl"]}

/** Runs the files and commands of docs/guides/settings-from-git.md. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { Program } from '../cli/testing/program.ts';
import { endProcess } from '../harness/end-process.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { assertPrints, linesOf, root } from './console-lines.ts';
import { shellIn } from './loopback.ts';

const PAGE = 'docs/guides/settings-from-git.md';

/** Writes each code block that starts with a file name. */
function writeFiles(directory: string, url: string, port: string): void {
  const page = readFileSync(path.join(root, PAGE), 'utf8');
  for (const [, block, name] of page.matchAll(/```(?:ts|yaml)\n((?:\/\/|#) (\S+)\n.*?)```/gs)) {
    const text = block!
      .replace('quorate-client', import.meta.resolve('../../client/index.ts'))
      .replace("'zod'", `'${import.meta.resolve('zod')}'`)
      .replace('http://127.0.0.1:2379', url)
      .replace('8080', `${port}, '127.0.0.1'`);
    writeFileSync(path.join(directory, name!), text);
  }
  writeFileSync(path.join(directory, 'package.json'), '{"type":"module"}');
}

test('the application sees each deploy and its undo as one change, also with 500 settings', async (t) => {
  await using directory = await temporaryDirectory();
  const { url } = await startTestApi(t);
  const port = String(await freePorts(1));
  writeFiles(directory.path, url, port);
  const shell = shellIn(directory.path);
  await shell.run(`export QUORATE_ENDPOINTS=${url}`);
  const runSection = async (heading: string): Promise<void> => {
    for (const line of linesOf(PAGE, heading)) {
      const isRefused = line.shown.some((shown) => shown.startsWith('quorate: '));
      assertPrints(line, await shell.run(`{ ${isRefused ? '! ' : ''}${line.text.replace('8080', port)}\n} 2>&1`));
    }
  };
  await runSection('Check the file in CI');
  await runSection('Deploy the file');

  const app = new Program(path.join(directory.path, 'app.ts'), []);
  t.after(() => endProcess(app.child));
  await app.printed('Welcome');
  await until('the status endpoint', () =>
    fetch(`http://127.0.0.1:${port}`).then(
      ({ ok }) => ok,
      () => false,
    ),
  );
  await runSection('Confirm a deploy');
  await runSection('Undo a deploy');
  await shell.run('quorate import settings.yaml $FLAGS --dry-run --exit-code && exit 1 || test $? = 1');
  await runSection('Use several keys');

  const file = path.join(directory.path, 'settings.yaml');
  const start = readFileSync(file, 'utf8');
  const limitsOf = (limit: number) => Object.fromEntries(Array.from({ length: 500 }, (_, n) => [`team${n}`, limit]));
  for (const limit of [1, 2]) {
    writeFileSync(file, `${start}limits: ${JSON.stringify(limitsOf(limit))}\n`);
    await shell.run('quorate import settings.yaml $FLAGS');
  }
  await until('the last deploy to arrive', () => app.stdout.endsWith('"team499":2}}\n'));
  const state = (percent: number, limits = {}) => ({ banner: 'Welcome', search: { enabled: true, percent }, limits });
  assert.deepEqual(
    app.stdout
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line)),
    [state(10), state(90), state(10), state(90, limitsOf(1)), state(90, limitsOf(2))],
  );
  assert.equal(app.stderr, '');
});
