import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isReleaseTooOld } from './peer-releases.ts';

test('releases are compared by number, and custom builds are accepted', () => {
  const versions = ['0.2.0', '0.9.0', '0.12.13', '0.13.0', '0.13.0-custom', '0.100.0', '1.0.0', 'dev', ''];
  assert.deepEqual(versions.filter(isReleaseTooOld), ['0.2.0', '0.9.0', '0.12.13']);
});
