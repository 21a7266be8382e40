import assert from 'node:assert/strict';
import { symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryDirectory } from '../../test/harness/temporary-directory.ts';
import { readOptionsOf } from './reading-options.ts';
import { read } from './testing/read.ts';

const UNKNOWN = 'is not in the schema: correct the name, or remove it';
const IGNORED = `${UNKNOWN}, or pass --allow-unknown-names`;

/** Returns the problems of a file, whose schema is the default export of a module. */
async function check(text: string, schema: string, flags: { allowUnknownNames?: true } = {}): Promise<string[]> {
  await using directory = await temporaryDirectory();
  symlinkSync(path.join(import.meta.dirname, '../../node_modules'), path.join(directory.path, 'node_modules'));
  const file = path.join(directory.path, 'schema.mjs');
  writeFileSync(file, `import { z } from 'zod'; import * as v from 'valibot'; export default ${schema};`);
  try {
    await read(text, { name: 'f.yaml', ...(await readOptionsOf({ schema: file, ...flags })) });
    return [];
  } catch (error) {
    return (error as Error).message.replaceAll(file, 'schema.mjs').split('\n');
  }
}

test('refinements apply, also asynchronous ones, and a literal message is printed', async () => {
  const schema = (refinement: string) => `z.object({ from: z.int(), to: z.coerce.date() }).refine(${refinement})`;
  const ordered = 'async ({ from, to }) => from < to.getTime()';
  assert.deepEqual(await check('from: 9\nto: 17', schema(ordered)), []);
  for (const strict of [schema(ordered), 'v.pipe(v.any(), v.check(({ from, to }) => from < to))'])
    assert.deepEqual(await check('from: 19\nto: 17', strict), ['f.yaml: the top level fails a check of the schema']);
  assert.deepEqual(await check('from: 19\nto: 17', schema(`${ordered}, { path: ['to'], error: 'too early' }`)), [
    "f.yaml, line 2: 'to' is invalid: too early",
  ]);
});

const INVALID = 'a: hunter2\nb:\n  - max: 4711\n    level: hunter2\n    extra: 1\nc: hunter2';

test("Zod's issues have their line and path, but no value", async () => {
  const item = "z.strictObject({ max: z.int().max(10), level: z.enum(['info', 'warn']), host: z.string() })";
  const quoting = "z.string().refine(() => false, { error: ({ input }) => 'not ' + input })";
  assert.deepEqual(await check(INVALID, `z.object({ a: z.number(), b: z.array(${item}), c: ${quoting} })`), [
    "f.yaml, line 1: 'a' must be number",
    "f.yaml, line 3: 'b.0.max' must be <= 10",
    `f.yaml, line 4: 'b.0.level' must be "info" or "warn"`,
    "f.yaml, line 2: 'b.0.host' is missing",
    `f.yaml, line 5: 'b.0.extra' ${UNKNOWN}`,
    "f.yaml, line 6: 'c' fails a check of the schema",
  ]);
});

test("Valibot's issues have their line and path, but no value", async () => {
  const max = 'v.pipe(v.number(), v.maxValue(10))';
  const item = `v.strictObject({ max: ${max}, level: v.picklist(['info', 'warn']), host: v.string() })`;
  assert.deepEqual(
    await check(INVALID, `v.object({ a: v.number(), b: v.array(${item}), c: v.pipe(v.string(), v.email()) })`),
    [
      "f.yaml, line 1: 'a' must be number",
      "f.yaml, line 3: 'b.0.max' fails the check max_value (<=10)",
      `f.yaml, line 4: 'b.0.level' must be ("info" | "warn")`,
      "f.yaml, line 2: 'b.0.host' is missing",
      `f.yaml, line 5: 'b.0.extra' ${UNKNOWN}`,
      "f.yaml, line 6: 'c' fails the check email",
    ],
  );
});

test("neither an exception nor another library's message prints a value", async () => {
  const [thrown] = await check('a: hunter2', 'z.object({ a: z.string().transform(async (a) => JSON.parse(a)) })');
  assert.match(thrown!, /^schema.mjs threw an exception(?!.*hunter2)/);
  const other = (issues: string) => `{ '~standard': { version: 1, validate: ({ a }) => ({ issues: ${issues} }) } }`;
  assert.deepEqual(await check('a: hunter2', other("[{ message: a, expected: a, path: [{ key: 'a' }, 'b'] }]")), [
    "f.yaml, line 1: 'a' has a part that does not match the schema",
  ]);
  assert.deepEqual(await check('a: 1', other('[]')), ['f.yaml: the top level does not match the schema']);
});

test('a transform brings no value into an error', async () => {
  const byName = 'z.array(z.string()).transform(([name]) => ({ [name]: 1 }))';
  const addIssue = 'v.rawTransform(({ dataset, addIssue }) => addIssue({ expected: dataset.value }))';
  for (const [schema, problem] of Object.entries({
    [`z.object({ a: ${byName}.pipe(z.record(z.string(), z.string())) })`]: "'a' has a part that must be string",
    [`z.object({ a: ${byName}.pipe(z.strictObject({})) })`]: `'a' has a part that ${UNKNOWN}`,
    [`v.object({ a: v.array(v.pipe(v.string(), ${addIssue})) })`]: "'a.0' fails a check of the schema",
  }))
    assert.deepEqual(await check('a: [hunter2]', schema), [`f.yaml, line 1: ${problem}`]);
  const getter = 'z.object({ a: z.string() }).transform(({ a }) => ({ get b() { return JSON.parse(a); } }))';
  assert.match((await check('a: hunter2', getter)).join(), /^schema.mjs threw an exception(?!.*hunter2)/);
});

test("a union's error lists its discriminators, and asks for no type that the value has", async () => {
  const alternatives = (library: string) =>
    `[${library}.object({ kind: ${library}.literal('x') }), ${library}.object({ kind: ${library}.literal('y') })]`;
  assert.deepEqual(await check('kind: hunter2', `z.discriminatedUnion('kind', ${alternatives('z')})`), [
    `f.yaml, line 1: 'kind' must be "x" or "y"`,
  ]);
  assert.deepEqual(await check('kind: hunter2', `v.union(${alternatives('v')})`), [
    'f.yaml: the top level does not match the schema',
  ]);
});

test('a name that the schema ignores is an error, unless the flag allows it', async () => {
  const text = 'limit: {a: 1}\nservers:\n  - prot: 1\n__proto__: 1';
  for (const schema of [
    'z.object({ limits: z.record(z.string(), z.int()).default({}), servers: z.array(z.object({ port: z.int().optional() })) })',
    'v.object({ limits: v.optional(v.record(v.string(), v.number()), {}), servers: v.array(v.object({ port: v.optional(v.number()) })) })',
  ]) {
    assert.deepEqual(await check(text, schema), [
      `f.yaml, line 1: 'limit' ${IGNORED}`,
      `f.yaml, line 3: 'servers.0.prot' ${IGNORED}`,
      `f.yaml, line 4: '__proto__' ${IGNORED}`,
    ]);
    assert.deepEqual(await check(text, schema, { allowUnknownNames: true }), []);
  }
  await assert.rejects(readOptionsOf({ schema: 's.json', allowUnknownNames: true }), { exitCode: 2 });
});

test('defaults, renaming transforms and unvalidated parts need no flag', async () => {
  for (const schema of [
    'z.object({ old_name: z.object({ a: z.int(), b: z.int().default(1) }) }).transform(({ old_name }) => ({ name: old_name.a }))',
    'v.pipe(v.object({ old_name: v.object({ a: v.number() }) }), v.transform(() => 1))',
    "z.object({ old_name: z.unknown() }).transform(({ old_name }) => new Map([['name', old_name]]))",
    'z.preprocess((input) => ({ name: input.old_name }), z.object({ name: z.object({ a: z.int() }) }))',
    'z.preprocess((input) => Object.assign(input, { old_name: structuredClone(input.old_name).a }), z.object({ old_name: z.int() }))',
    'z.object({}).transform(() => ({ old_name: 2 }))',
    'z.looseObject({})',
    'v.record(v.string(), v.any())',
    'z.any()',
  ])
    assert.deepEqual(await check('old_name: {a: 1}', schema), [], schema);
});

test('a module that cannot be used is an error', async () => {
  assert.match(
    (await check('a: 1', '{ type: "object" }')).join(),
    /default export of schema.mjs must be a Standard Schema/,
  );
  assert.match((await check('a: 1', 'z.missing()')).join(), /^cannot load the schema 'schema.mjs': .*missing/);
});
