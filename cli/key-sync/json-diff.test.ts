import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../test/fast-check.ts';
import { diffJson } from './json-diff.ts';

const diff = (before: string | Buffer, after: string | Buffer) => diffJson(Buffer.from(before), Buffer.from(after));
const LAYOUT = '~ whitespace, or the order or escaping of names, changes';

test('only the changed paths are listed', () => {
  const before = '{"old":{"a":1},"same":"]\\"","search":{"percent":10,"tags":["a"]},"a.b":[]}';
  const after = '{"same":"]\\"","search":{"percent":90,"tags":["a","b\u200b"]},"a.b":{},"new":null}';
  assert.deepEqual(diff(before, after), [
    '- old: {"a":1}',
    '- search.percent: 10',
    '+ search.percent: 90',
    '+ search.tags.1: "b\\u200b"',
    '- "a.b": []',
    '+ "a.b": {}',
    '+ new: null',
  ]);
});

test('values that JavaScript cannot tell apart differ', () => {
  for (const [before, after] of [
    ['1.0', '1'],
    ['9007199254740992', '9007199254740993'],
    ['"\\u0061"', '"a"'],
  ])
    assert.deepEqual(diff(`[${before}]`, `[${after}]`), [`- 0: ${before}`, `+ 0: ${after}`]);
});

test('an invisible character differs from its escape', () => {
  assert.deepEqual(diff('["\u00a0"]', String.raw`["\u00a0"]`), [
    String.raw`- 0: "\"\u00a0\""`,
    String.raw`+ 0: "\"\\u00a0\""`,
  ]);
});

test('a change of layout is reported, also beside a changed value', () => {
  const layouts = ['{"2":0,"1":0,"a":X}', '{"1":0, "2":0,"a":X}', '{"1":0,"2":0,"\\u0061":X}', '{"1":0,"2":0,"a":X }'];
  for (const layout of [...layouts, ' {"1":0,"2":0,"a":X}', '{"1":0,"2":0,"a":X}\n']) {
    assert.deepEqual(diff('{"1":0,"2":0,"a":1}', layout.replace('X', '1')), [LAYOUT]);
    assert.deepEqual(diff('{"1":0,"2":0,"a":1}', layout.replace('X', '2')), ['- a: 1', '+ a: 2', LAYOUT]);
  }
  assert.deepEqual(diff('[ 1,2]', '[1 ,2]'), [LAYOUT]);
});

test('other values have no paths', () => {
  const deep = `{"a":${'['.repeat(100_000)}${']'.repeat(100_000)}}`;
  for (const other of [
    '{"a":1}',
    '1',
    '[1]',
    '{',
    '',
    '{"a":2,"a":1}',
    '\ufeff{}',
    Buffer.from('{"\xff":1}', 'latin1'),
    deep,
  ])
    assert.equal(diff('{"a":1}', other), null);
});

test('different bytes never have an empty diff', async () => {
  const leaf = fc.constantFrom(0, 1, 'a', [], {});
  const object = <T>(values: fc.Arbitrary<T>) => fc.dictionary(fc.constantFrom('a', 'b'), values);
  const texts = fc
    .tuple(object(fc.oneof(leaf, object(leaf), fc.array(leaf, { maxLength: 2 }))), fc.nat(2))
    .map(([value, indent]) => JSON.stringify(value, null, indent));
  await fc.assert(fc.property(texts, texts, (before, after) => before === after || diff(before, after)!.length > 0));
});
