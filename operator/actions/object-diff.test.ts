import assert from 'node:assert/strict';
import { test } from 'node:test';
import { differences, matchesDesired, partNamedBy, withoutAdditions } from './object-diff.ts';

test('fields added by the API server are ignored', () => {
  const wanted = { spec: { ports: [{ port: 1 }], selector: { a: 'b' } } };
  assert.equal(
    matchesDesired(
      { spec: { ports: [{ port: 1, protocol: 'TCP' }], selector: { a: 'b' }, type: 'ClusterIP' } },
      wanted,
    ),
    true,
  );
});

test('a changed or missing field is a difference', () => {
  assert.equal(matchesDesired({ spec: { type: 'NodePort' } }, { spec: { type: 'ClusterIP' } }), false);
  assert.equal(matchesDesired({ spec: {} }, { spec: { type: 'ClusterIP' } }), false);
  assert.equal(matchesDesired({}, { spec: { type: 'ClusterIP' } }), false);
});

test('an extra list entry is a difference', () => {
  assert.equal(matchesDesired({ env: [{ name: 'A' }, { name: 'B' }] }, { env: [{ name: 'A' }] }), false);
});

test('quantities are compared by value, and other strings literally', () => {
  assert.equal(
    matchesDesired({ limits: { memory: '1Gi', cpu: 1 } }, { limits: { memory: '1024Mi', cpu: '1000m' } }),
    true,
  );
  assert.equal(matchesDesired({ limits: { memory: '1Gi' } }, { limits: { memory: '2Gi' } }), false);
  assert.equal(matchesDesired({ limits: { memory: 'much' } }, { limits: { memory: 'little' } }), false);
  assert.equal(matchesDesired({ label: '1000m' }, { label: '1' }), false);
});

test('empty values may be omitted', () => {
  assert.equal(matchesDesired({}, { endpoints: [], annotations: {}, paused: false, value: '' }), true);
  assert.equal(matchesDesired({ endpoints: [{ addresses: ['10.0.0.1'] }] }, { endpoints: [] }), false);
  assert.equal(matchesDesired({}, { start: 0 }), true);
  assert.equal(matchesDesired({ a: 1, b: 1 }, { a: null, b: undefined }), true);
  assert.equal(matchesDesired({}, { replicas: 1 }), false);
  assert.equal(matchesDesired({ paused: true }, { paused: false }), false);
});

test('an extra selector key is detected and removed, but a field added by the API server is not', () => {
  const wanted = { spec: { selector: { cluster: 'db' }, ports: [{ port: 1 }] } };
  const actual = { spec: { selector: { cluster: 'db', app: 'x' }, ports: [{ port: 1 }], clusterIP: '10.0.0.1' } };
  assert.equal(matchesDesired(actual, wanted), false);
  assert.deepEqual(withoutAdditions(actual, wanted), {
    spec: { selector: { cluster: 'db', app: null }, ports: [{ port: 1 }] },
  });
  assert.equal(matchesDesired({ spec: { ...actual.spec, selector: { cluster: 'db' } } }, wanted), true);
});

test('differing fields are reported by path', () => {
  const wanted = {
    metadata: { labels: { 'a/b': 'c' } },
    spec: { selector: { cluster: 'db' }, ports: [{ port: 1 }], type: 'x' },
  };
  const actual = {
    metadata: { labels: {} },
    spec: { selector: { cluster: 'db', app: 'x' }, ports: [{ port: 2 }], type: 'x' },
  };
  assert.deepEqual(differences(actual, wanted), ['metadata.labels[a/b]', 'spec.selector.app', 'spec.ports[0].port']);
});

test('a patch removes additions only from selectors, and restores a missing selector', () => {
  const wanted = { labels: { a: '1' }, nodeSelector: { a: '1' }, matchLabels: { a: '1' } };
  const actual = { labels: { a: '1', b: '2' }, nodeSelector: { a: '1', b: '2' }, other: 1 };
  assert.deepEqual(withoutAdditions(actual, wanted), { ...wanted, nodeSelector: { a: '1', b: null } });
  assert.deepEqual(differences(actual, wanted), ['nodeSelector.b', 'matchLabels']);
});

test("the operator's part of an object omits defaults, but includes additions to lists and selectors", () => {
  const wanted = { ports: [{ port: 1 }], env: [{ name: 'A' }], selector: { a: '1' }, gone: { a: 1 }, lost: [1] };
  const additions = { env: [{ name: 'A', value: '' }, { name: 'B' }], selector: { a: '1', b: '2' } };
  assert.deepEqual(partNamedBy(wanted, { ports: [{ port: 2, protocol: 'TCP' }], type: 'ClusterIP', ...additions }), {
    ports: [{ port: 2 }],
    ...additions,
    gone: undefined,
    lost: undefined,
  });
});
