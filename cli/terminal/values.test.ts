import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseDurationMs, parseEndpoints, parseLease, parsePositive, parseUser, parseWhole } from './values.ts';

test('durations need their unit and have bounds', () => {
  assert.deepEqual(['500ms', '5s', '0.5s', '1m'].map(parseDurationMs), [500, 5_000, 500, 60_000]);
  assert.deepEqual(['1m0s', '1s500ms'].map(parseDurationMs), [60_000, 1_500]);
  for (const wrong of ['5', '-1s', '0ms', '2m', 'soon', '']) assert.throws(() => parseDurationMs(wrong), /It must be/);
});

test('whole numbers are exact', () => {
  assert.equal(parseWhole('0'), 0);
  assert.equal(parsePositive('9007199254740991'), Number.MAX_SAFE_INTEGER);
  for (const wrong of ['9007199254740992', '1.5', '-1', '1e3', ''])
    assert.throws(() => parseWhole(wrong), /It must be/);
  assert.throws(() => parsePositive('0'), /positive/);
});

test('a lease id keeps all its digits', () => {
  assert.equal(parseLease('9223372036854775807'), '9223372036854775807');
  assert.equal(parseLease('694d5765fc71500b'), '7587817042727751691');
  assert.equal(parseLease('0000000000000010'), '16');
  assert.equal(parseLease('1000000000000000'), '1000000000000000');
  assert.equal(parseLease('0x1000000000000000'), '1152921504606846976');
  for (const wrong of ['0', 'abc', '-5', '01', '0x0', 'ffffffffffffffff'])
    assert.throws(() => parseLease(wrong), /decimal lease ID/);
});

test('a user comes with a password, which may have colons, or without', () => {
  assert.deepEqual(parseUser('me'), { name: 'me', password: null });
  assert.deepEqual(parseUser('me:a:b\n'), { name: 'me', password: 'a:b\n' });
  for (const wrong of ['', ':secret', 'me:']) assert.throws(() => parseUser(wrong), /NAME or NAME:PASSWORD/);
});

test('endpoints are URLs without a path, separated by commas', () => {
  assert.deepEqual(parseEndpoints('http://a:1, https://b/,'), ['http://a:1', 'https://b/']);
  assert.deepEqual(parseEndpoints('HTTP://Host:1'), ['http://Host:1']);
  for (const wrong of ['a:1', 'http://a/path', 'http://', ',']) assert.throws(() => parseEndpoints(wrong), /URL/);
});
