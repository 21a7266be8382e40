import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseSelection } from './loads.ts';

test('a selection must match a workload, or the table would be empty', () => {
  for (const text of ['', 'put 64', 'read', 'in process']) assert.equal(parseSelection(text), text);
  assert.throws(() => parseSelection('puts'), /No workload matches\. Choose from: put 1; .*; in process\./);
});
