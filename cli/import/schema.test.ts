import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { compileJsonSchema } from './json-schema.ts';
import { readOptionsOf } from './reading-options.ts';
import { read } from './testing/read.ts';

const check = async (text: string, schema: unknown, name = 'f.yaml') =>
  read(text, { name, schema: compileJsonSchema({ name: 's.json', text: JSON.stringify(schema) }) });

const Settings = z.strictObject({
  url: z.url(),
  owner: z.email().meta({ id: 'Owner', team: 'payments' }),
  handle: z.string().regex(/^@\w+$/),
  icon: z.emoji(),
  opens: z.iso.time(),
  since: z.iso.datetime({ local: true }),
  ratio: z.number().multipleOf(0.1),
  pair: z.tuple([z.string(), z.int()]),
  servers: z.array(z.object({ 'a/b': z.int().max(10) })),
  retries: z.int().default(3),
  timeout: z.string().transform(Number),
});

const VALID = `url: https://example.com/a
owner: ann@example.com
handle: '@ann'
icon: 🙂
opens: 09:30
since: 2026-12-24T09:30:00
ratio: 0.3
pair: [a, 1]
servers:
  - a/b: 1
  - a/b: 2
timeout: '5'
`;

for (const target of ['draft-2020-12', 'draft-07'] as const) {
  const schema = z.toJSONSchema(Settings, { io: 'input', target });

  test(`a file that Zod accepts matches its schema of ${target}, and gets no defaults`, async () => {
    assert.equal((await check(VALID, schema)).length, 10);
  });

  test(`each mismatch with ${target} has its line and path, but not its value`, async () => {
    const text = VALID.replace('https://example.com/a', 'hunter2')
      .replace('[a, 1]', '[a, hunter2]')
      .replace('a/b: 2', 'a/b: 4711')
      .replace('timeout', 'timeuot');
    const message = [
      "f.yaml: the top level must have required property 'timeout'",
      "f.yaml, line 12: 'timeuot' is not in the schema: correct the name, or remove it",
      `f.yaml, line 1: 'url' must match format "uri"`,
      "f.yaml, line 8: 'pair.1' must be integer",
      "f.yaml, line 11: 'servers.1.a/b' must be <= 10",
    ].join('\n');
    await assert.rejects(check(text, schema), { message });
  });
}

test('large amounts and the URLs that Zod accepts match', async () => {
  const schema = z.toJSONSchema(z.object({ amounts: z.array(z.number().multipleOf(0.01)), urls: z.array(z.url()) }));
  const urls = "urls: ['https://a.example/{id}', 'https://münchen.example', 'postgres://db/app?a[b]=1']";
  await check(`amounts: [0, -0.07, 300000.03, 1234567.89]\n${urls}`, schema);
  await assert.rejects(check(`amounts: [1234567.891]\n${urls}`, schema), /'amounts.0' must be a multiple of 0.01/);
});

test('the durations and email addresses that Zod accepts match', async () => {
  const owner = z.email({ pattern: z.regexes.unicodeEmail });
  const schema = z.toJSONSchema(z.object({ timeout: z.iso.duration(), owners: z.array(owner) }));
  await check('timeout: PT0.5S\nowners: [root@localhost, jörg@example.com]', schema);
  for (const format of ['duration', 'email'])
    await assert.rejects(check('a: 0.5S', { properties: { a: { format } } }), /'a' must match format/);
});

test('a syntax error prints no value either', async () => {
  for (const value of ['|hunter2', '>hunter2', '!hunter2!a b', '"\\Uhunter22"'])
    await assert.rejects(check(`password: ${value}`, { type: 'object' }), /line 1: invalid YAML \((?!.*hunter2)/);
});

test('inherited names and an asynchronous schema do not let a file pass', async () => {
  await assert.rejects(check('a: 1', { required: ['constructor'] }), /required property 'constructor'/);
  await assert.rejects(check('__proto__: 1', { additionalProperties: false }), /line 1: '__proto__' is not in/);
  await assert.rejects(check('a: 1', { $async: true, required: ['b'] }), /required property 'b'/);
});

test('the values of a .env file are strings', async () => {
  await assert.rejects(check('PORT=80', { properties: { PORT: { type: 'number' } } }, '.env'), /'PORT' must be number/);
});

test('a schema that cannot be used is an error', async () => {
  await assert.rejects(check('a: 1', []), /s.json is not a JSON object/);
  await assert.rejects(check('a: 1', { type: 'text' }), /s.json is not a valid JSON Schema/);
  await assert.rejects(check('a: 1', { $ref: 'other.json' }), /can't resolve reference other.json/);
  await assert.rejects(check('a: 1', { $ref: '#' }), /s.json refers to itself/);
  await assert.rejects(check('a: 1', { $schema: 'http://json-schema.org/draft-04/schema#' }), /convert it to draft/);
  await assert.rejects(check('{"key":"a","value":"b"}', { type: 'object' }), /--schema requires a settings file/);
  await assert.rejects(readOptionsOf({ schema: import.meta.dirname }), /cannot read the schema/);
});

test('a schema that accepts every file is refused', async () => {
  const $defs = { Settings: { required: ['a'] } };
  for (const schema of [{}, { title: 'Settings', $defs }, { banner: 'Welcome' }])
    await assert.rejects(check('a: 1', schema), /s.json would accept every file/);
  await check('a: 1', { $ref: '#/$defs/Settings', $defs });
});

test("an error lists an enum's values", async () => {
  const schema = { properties: { level: { enum: ['info', 2] } } };
  await assert.rejects(check('level: hunter2', schema), { message: `f.yaml, line 1: 'level' must be "info" or 2` });
});

for (const union of ['anyOf', 'oneOf']) {
  test(`${union} reports only its closest alternative, also behind references`, async () => {
    const store = (kind: string, properties: object) => ({
      type: 'object',
      properties: { kind: { const: kind }, ...properties },
      required: Object.keys(properties),
    });
    const port = { [union]: [{ type: 'integer', maximum: 10 }, { type: 'null' }] };
    const schema = {
      $id: 'https://example.com/settings',
      $defs: { 'a/b c': store('disk', { path: { type: 'string' } }), Tcp: store('tcp', { port, host: {} }) },
      required: ['b'],
      properties: { 'a %': { [union]: [{ type: 'string' }, { $ref: '#/$defs/a~1b%20c' }, { $ref: '#/$defs/Tcp' }] } },
    };
    const cases = {
      '{kind: disk, path: 1}': ["'a %.path' must be string"],
      '{kind: tcp, path: a, port: 11}': ["'a %' must have required property 'host'", "'a %.port' must be <= 10"],
      '{kind: s3}': [`'a %.kind' must be "disk", or must be "tcp"`],
      '{kind: tcp, host: a, port: a}': ["'a %.port' must be integer, or must be null"],
      1: ["'a %' must be string, or must be object"],
    };
    for (const [value, expected] of Object.entries(cases)) {
      const lines = [
        "f.yaml: the top level must have required property 'b'",
        ...expected.map((one) => `f.yaml, line 1: ${one}`),
      ];
      await assert.rejects(check(`a %: ${value}`, schema), { message: lines.join('\n') });
    }
  });
}

test('a value that matches two alternatives of oneOf has one error', async () => {
  const schema = { oneOf: [{ required: ['b'] }, { required: ['a'] }, { type: 'object' }, { required: ['c'] }] };
  await assert.rejects(check('a: 1', schema), {
    message: 'f.yaml: the top level must match exactly one schema in oneOf',
  });
});

test('a union with a dynamic reference keeps the errors of its alternatives', async () => {
  const node = { $dynamicRef: '#node' };
  const treeOf = (...anyOf: object[]) => ({ $dynamicAnchor: 'node', required: ['name'], properties: { a: { anyOf } } });
  const missing = /must have required property 'name'/;
  await assert.rejects(
    check('name: x\na: {b: {c: 1}}', treeOf({ type: 'null' }, { properties: { b: node } })),
    missing,
  );
  await assert.rejects(check('name: x\na: {b: 1}', treeOf({ type: 'null' }, node)), missing);
});
