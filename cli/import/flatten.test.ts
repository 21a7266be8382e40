import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { readOptionsOf } from './reading-options.ts';
import { assertSplitsNoValue } from './split-values.ts';
import { read, readWarnings } from './testing/read.ts';

const FLAGS = 'search: {enabled: true, limits: {percent: 10}}\nbanner: hello\nempty: {}\n';

test('a depth decides how many names form a key, and every value is JSON', async () => {
  assert.deepEqual(await read(FLAGS, { depth: 0, toPrefix: 'app' }), [
    'app={"search":{"enabled":true,"limits":{"percent":10}},"banner":"hello","empty":{}}',
  ]);
  assert.deepEqual(await read(FLAGS, { depth: 1, toPrefix: 'app/' }), [
    'app/search={"enabled":true,"limits":{"percent":10}}',
    'app/banner="hello"',
    'app/empty={}',
  ]);
  assert.deepEqual(await read(FLAGS, { depth: 2 }), [
    'search/enabled=true',
    'search/limits={"percent":10}',
    'banner="hello"',
  ]);
  assert.equal(await readWarnings(FLAGS, { depth: 0, toPrefix: 'app' }), '');
});

test('values keep their types and their digits', async () => {
  for (const [typed, json] of [
    ['"12345"', '"12345"'],
    ['12345678901234567890', '12345678901234567890'],
    ['1.10', '1.10'],
    ["'1.10'", '"1.10"'],
    ['!!str 007', '"007"'],
    ['1.2.3', '"1.2.3"'],
    ['2026-12-24', '"2026-12-24"'],
    ['no', '"no"'],
    ['NaN', '"NaN"'],
    ['True', 'true'],
    ['', 'null'],
    ['""', '""'],
    ['{__proto__: {a: 1}, 007: x}', '{"__proto__":{"a":1},"007":"x"}'],
    ['[&one {a: 1}, {<<: *one, b: *one}]', '[{"a":1},{"a":1,"b":{"a":1}}]'],
  ])
    assert.deepEqual(await read(`v: ${typed}\n`, { depth: 1 }), [`v=${json}`]);
});

test('a number that JSON cannot spell does not silently become a string', async () => {
  for (const typed of ['.nan', '-.inf', '0x1F', '0o17', '0755', '+49', '.5', '1.', '[1, 007]', '!!int "010"'])
    await assert.rejects(
      read(`a: 1\nv: ${typed}\n`, { depth: 1 }),
      /line 2: 'v' has a number that is not valid in JSON/,
    );
});

test('two names for one key are an error at every depth', async () => {
  for (const depth of [0, 1, 2]) await assert.rejects(read('a: {b: 1, "b": 2}\n', { depth }), /'b' appears twice/);
  const text = 'a/b: 1\na: {b: 2}\n';
  for (const depth of [2, 3])
    await assert.rejects(read(text, { depth }), /line 2: key 'a\/b' is already set on line 1/);
  assert.deepEqual(await read(text, { depth: 1 }), ['a/b=1', 'a={"b":2}']);
});

test('aliases cannot expand one value without bounds', async () => {
  const levels = Array.from({ length: 12 }, (_, n) => `a${n + 1}: &a${n + 1} [${`*a${n}, `.repeat(9)}]`);
  const text = [`a0: &a0 ${'x'.repeat(1000)}`, ...levels].join('\n');
  await assert.rejects(read(text, { depth: 0, toPrefix: 'app' }), /too large/);
});

test('the values of a format without types are strings', async () => {
  for (const format of ['env', 'properties'] as const) {
    const text = 'PORT=8080\n__proto__=true\n';
    assert.deepEqual(await read(text, { format, depth: 1 }), ['PORT="8080"', '__proto__="true"']);
    assert.deepEqual(await read(text, { format, depth: 0, toPrefix: 'app' }), [
      'app={"PORT":"8080","__proto__":"true"}',
    ]);
  }
});

test('an export has no depth, and an object that looks like one needs its format', async () => {
  const text = '{"key":"a","value":"b"}';
  await assert.rejects(read(text, { depth: 1 }), /--depth requires a settings file.*--format json/);
  assert.deepEqual(await read(text, { depth: 1, format: 'json' }), ['key="a"', 'value="b"']);
});

test('an exclusion cannot keep a part of a value', async () => {
  const entries = [
    ['app/db', '{"host":"a"}'],
    ['app/team', '"x"'],
  ].map(([key, value]) => ({ key: Buffer.from(key!), value: Buffer.from(value!) }));
  const exclude = (...excluded: string[]) => assertSplitsNoValue(excluded, Readable.from(entries));
  await assert.rejects(exclude('app/db/host'), /inside the value of key 'app\/db'/);
  await exclude('app/db', 'app/db/', 'app/db2/host', 'app/team/ann');
});

test('depth 0 requires one key and a file with settings', async () => {
  await assert.rejects(readOptionsOf({ depth: 0, toPrefix: '' }), /name that key with --to-prefix/);
  await assert.rejects(readOptionsOf({ depth: 0, toPrefix: 'a/', prune: true }), /replace --prune with --overwrite/);
  await assert.rejects(readOptionsOf({ depth: 0, toPrefix: 'a', fromPrefix: 'b' }), /remove --from-prefix/);
  await assert.rejects(read('# nothing\n', { depth: 0, toPrefix: 'a', format: 'yaml' }), /has no keys/);
});
