/** `quorate import --check` and `--schema MODULE`, in projects of their own. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { run } from './testing/program.ts';

/** A package that only the project has. Like a schema of Zod, its export has a method named `default`. */
const LIBRARY = `exports.atMost = (max) => ({
  default() {},
  '~standard': { version: 1, validate: (value) => (value.a <= max ? { value } : { issues: [{ path: ['a'] }] }) },
});`;

const typeScript = (specifier: string) => ({
  'schema.ts': `import { atMost } from 'library'; import { max } from '${specifier}'; export default atMost(max as number);`,
  'max.ts': 'export const max: number = 5;',
});

const PROJECTS: Record<string, Record<string, string>> = {
  'TypeScript in an ES module': { ...typeScript('./max.js'), 'package.json': '{"type":"module"}' },
  'TypeScript that is compiled to CommonJS': {
    ...typeScript('@/max'),
    'package.json': '{"type":"commonjs"}',
    'tsconfig.json': '{"compilerOptions":{"paths":{"@/*":["./*"]}}}',
  },
  'a CommonJS module': { 'schema.js': "module.exports = require('library').atMost(5);", 'package.json': '{}' },
  'an ES module that awaits': { 'schema.mjs': "export default (await import('library')).atMost(5);" },
};

for (const [name, files] of Object.entries(PROJECTS)) {
  test(`the schema can be ${name}`, async () => {
    await using directory = await temporaryDirectory();
    for (const [file, text] of Object.entries({ ...files, 'node_modules/library/index.js': LIBRARY })) {
      mkdirSync(path.dirname(path.join(directory.path, 'app', file)), { recursive: true });
      writeFileSync(path.join(directory.path, 'app', file), text);
    }
    const args = ['import', '-', '--check', `--schema=app/${Object.keys(files)[0]}`];
    assert.deepEqual(await run(args, { cwd: directory.path, input: 'a: 6' }), {
      code: 1,
      stdout: '',
      stderr: "quorate: standard input, line 1: 'a' does not match the schema\n",
    });
  });
}

test('a rejection that a schema abandons fails the check, and prints no value', async () => {
  await using directory = await temporaryDirectory();
  const validate = '({ a }) => { Promise.reject(new Error(a)); return new Promise(() => {}); }';
  writeFileSync(path.join(directory.path, 's.mjs'), `export default { '~standard': { validate: ${validate} } };`);
  const args = ['import', '-', '--check', '--schema=s.mjs'];
  const { code, stderr } = await run(args, { cwd: directory.path, input: 'a: hunter2' });
  assert.equal(code, 1);
  assert.match(stderr, /^quorate: s.mjs threw an exception(?!.*hunter2)/s);
});

test('--check ignores the connection settings, and cannot pass for a check of drift', async () => {
  await using directory = await temporaryDirectory();
  const env = { QUORATE_ENDPOINTS: '', QUORATE_CONNECTION: path.join(directory.path, 'missing'), QUORATE_USER: 'ci' };
  const check = (...args: string[]) => run(['import', '-', '--check', ...args], { env, input: 'a: 1\nb: 2' });
  assert.deepEqual(await check('--json'), { code: 0, stdout: '{"valid":true,"keys":2}\n', stderr: '' });
  assert.equal((await check('--dry-run', '--exit-code')).code, 2);
});

test("a schema's log stays out of the output, and its timer does not keep the command running", async () => {
  await using directory = await temporaryDirectory();
  const source = `console.log('loaded');
    setInterval(() => {}, 1000);
    export default { '~standard': { validate: (value) => (console.info('checked'), { value }) } };`;
  writeFileSync(path.join(directory.path, 's.mjs'), source);
  const args = ['import', '-', '--check', '--json', '--schema=s.mjs'];
  assert.deepEqual(await run(args, { cwd: directory.path, input: 'a: 1' }), {
    code: 0,
    stdout: '{"valid":true,"keys":1}\n',
    stderr: 'loaded\nchecked\n',
  });
});
