import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mergePatch } from './merge-patch.ts';

test('the patch omits equal values at any depth', () => {
  assert.deepEqual(mergePatch({ a: 1, b: { c: [{ d: 1 }] } }, { a: 1, b: { c: [{ d: 1 }] } }), {});
  assert.deepEqual(mergePatch({ a: undefined }, {}), {});
});

test('the patch nulls removed fields, includes new ones and replaces lists whole', () => {
  const patch = mergePatch(
    { gone: 1, deep: { gone: 1, kept: 1 }, list: [1] },
    { deep: { kept: 1 }, list: [1, 2], new: {} },
  );
  assert.deepEqual(patch, { gone: null, deep: { gone: null }, list: [1, 2], new: {} });
});

test('a change of one list entry or of the type of a value is patched', () => {
  for (const [from, to] of [
    [
      [1, 2],
      [1, 3],
    ],
    [[{ a: 1 }], [{ a: 2 }]],
    [[{}], [1]],
    [[], {}],
    [{}, []],
    [{}, 1],
    [null, {}],
    ['', []],
    [[], ''],
  ])
    assert.deepEqual(mergePatch({ value: from }, { value: to }), { value: to });
});
