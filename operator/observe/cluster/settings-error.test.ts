import assert from 'node:assert/strict';
import { test } from 'node:test';
import { raftClusterSpec } from '../../api/spec.ts';
import { findSettingsError } from './settings-error.ts';

function check(settings: Record<string, string>, config = {}): string | undefined {
  return findSettingsError(raftClusterSpec.parse({ config: { ...config, settings } }));
}

test('each invalid setting is named with its value', () => {
  assert.match(
    check({ 'max-writes-in-flight-size': 'lots', 'scrub-interval': '1Mi', 'auth-token': 'simple' })!,
    /^spec\.config\.settings\.max-writes-in-flight-size: 'lots' must .*; spec\.config\.settings\.scrub-interval: '1Mi' must/,
  );
});

test('a size may have the unit of Kubernetes or of the member', () => {
  for (const size of ['128Mi', '128MiB', '0.5Gi', '4096Ki'])
    assert.equal(check({ 'max-writes-in-flight-size': size }), undefined);
});

test('a limit must hold the largest request', () => {
  assert.equal(check({ 'max-uncommitted-size': '2Mi' }), undefined);
  assert.match(check({ 'max-uncommitted-size': '2Mi' }, { maxRequestSize: '4Mi' })!, /below --max-request-size/);
  assert.equal(check({ 'scrub-interval': '1h' }, { maxRequestSize: '64Mi' }), undefined);
});

test('an empty value is no error', () => {
  assert.equal(check({ 'scrub-interval': '' }), undefined);
});
