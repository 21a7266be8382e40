import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatRevisions, gapsOf, parseRevisions } from './revisions.ts';

test('sorts and joins the ranges of a list', () => {
  assert.equal(formatRevisions(parseRevisions('20,3-9,4-5,10,12,12')), '3-10,12,20');
});

test('refuses anything but revisions and ascending ranges', () => {
  for (const text of ['', '0', '5,', ',5', '5-', '-5', '9-3', '1-2-3', '1e3', '5 6', '10m', '9'.repeat(16)])
    assert.throws(() => parseRevisions(text), /It must be a revision/, text);
});

test('finds the revisions between and after the ranges', () => {
  assert.equal(formatRevisions(gapsOf(parseRevisions('3-4,6,10'), 12)), '5,7-9,11-12');
  assert.equal(formatRevisions(gapsOf(parseRevisions('3-4,6'), 6)), '5');
});
