import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeExcessTime } from './ci-time.ts';
import { classify } from './suites.ts';

const taking = (seconds: number, cpuSeconds = seconds) => ({ seconds, cpuSeconds });
const LIMIT_CORE_SECONDS = 55 * 60;

test('above 55 core-minutes, the check fails and names the slowest files first', () => {
  const files = [classify('fast', {}, taking(20)), classify('slow', {}, taking(LIMIT_CORE_SECONDS - 20))];
  assert.equal(describeExcessTime(files), null);
  const message = describeExcessTime([...files, classify('new', {}, taking(60))]);
  assert.match(message!, /take 56\.0 core-minutes.*\n.*\n {2}slow: 3280 s\n {2}new: 60 s\n {2}fast: 20 s$/);
});

test('releaseOnly files do not count', () => {
  assert.equal(describeExcessTime([classify('a', { suite: 'compat', releaseOnly: true }, taking(9000))]), null);
});

test('waiting is free, unless containers work meanwhile or the file runs alone', () => {
  assert.equal(describeExcessTime([classify('a', {}, taking(5000, 1))]), null);
  assert.notEqual(describeExcessTime([classify('a', { suite: 'e2e' }, taking(5000, 1))]), null);
  assert.notEqual(describeExcessTime([classify('a', { suite: 'docker' }, taking(5000, 1))]), null);
  assert.notEqual(describeExcessTime([classify('a', { runsAlone: true }, taking(2500, 1))]), null);
});
