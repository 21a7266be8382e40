/** Tests the convergence of a third of the CRD's fields. every-field.test.ts tests all of them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fields, testConvergence } from './convergence.ts';
import { fieldCases } from './field-cases.ts';

test('every field of the CRD has an entry in field-cases.ts', () => {
  assert.deepEqual(Object.keys(fieldCases).sort(), [...fields.keys()].sort());
});

testConvergence(3);
