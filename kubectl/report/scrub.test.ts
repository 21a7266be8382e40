import assert from 'node:assert/strict';
import { test } from 'node:test';
import { allowedFields } from './allowed-fields.ts';
import { cleanLogLine } from './clean-log.ts';
import { secretsIn } from './known-secrets.ts';
import { REMOVED, scrubber } from './scrub.ts';

const nothingKnown = scrubber([]);

test('known secrets are redacted everywhere, but short strings are not', () => {
  const scrub = scrubber(['hunter2hunter2', 'line one\nline two', 'on']);
  assert.equal(scrub('login hunter2hunter2 failed on db-0'), `login ${REMOVED} failed on db-0`);
  assert.equal(scrub('line two of it'), `${REMOVED} of it`);
});

test('text that looks like a secret is redacted even if it is not a known secret', () => {
  const cases = {
    'GET https://me:secret@backups.example/db/x?sig=abc failed': 'GET https://backups.example failed',
    'http://db-0.db-peers.apps.svc:2379: connection refused': 'http://db-0.db-peers.apps.svc:2379: connection refused',
    'Authorization: Bearer abcdef.123': `Authorization: ${REMOVED} ${REMOVED}`,
    'sent Bearer abcdef.123': `sent Bearer ${REMOVED}`,
    'with password=abc, then': `with password=${REMOVED}, then`,
    '-----BEGIN PRIVATE KEY-----\nMIG\n-----END PRIVATE KEY-----': REMOVED,
    'token eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiJhIn0.c2ln here': `token ${REMOVED} here`,
  };
  for (const [text, clean] of Object.entries(cases)) assert.equal(nothingKnown(text), clean);
});

test('only the allowed fields of an object are kept', () => {
  const pod = {
    metadata: { name: 'db-0', annotations: { 'example.com/x': 'annotated' }, managedFields: [{}] },
    spec: {
      containers: [{ name: 'member', image: 'quorate:1', env: [{ name: 'A', value: 'variable' }], args: ['--x'] }],
    },
    status: { phase: 'Running', message: 'see https://a:b@c/d' },
  };
  assert.deepEqual(allowedFields('Pod', pod, nothingKnown), {
    kind: 'Pod',
    metadata: { name: 'db-0', annotations: {} },
    spec: { containers: [{ name: 'member', image: 'quorate:1' }] },
    status: { phase: 'Running', message: 'see https://c' },
  });
  assert.throws(() => allowedFields('Secret', {}, nothingKnown), /what a report holds of a Secret is not said/);
});

test("secrets are collected from free-form fields, excluding Quorate's own names", () => {
  const object = {
    metadata: { annotations: { 'example.com/note': 'my note', 'volume.kubernetes.io/selected-node': 'node-1' } },
    spec: {
      bootstrap: { restore: { url: 'https://me:pass@host/way?sig=signature' } },
      containers: [
        { env: [{ name: 'POD_NAME', value: 'db-0' }, { name: 'KEY', value: 'of mine' }, { name: 'REF' }] },
        { args: ['--data-dir=/data', '--election-timeout=1000ms', '--api-key=A1-b2'], command: ['/bin/run'] },
      ],
    },
  };
  assert.deepEqual(secretsIn(object).sort(), [
    '/way',
    '?sig=signature',
    'A1-b2',
    'me',
    'my note',
    'of mine',
    'pass',
    'signature',
  ]);
});

test('a password that the URL parser takes for a port is redacted', () => {
  const url = 'https://user:123#x@backups/db';
  assert.equal(scrubber(secretsIn({ url }))(`${url} or https://user:123/`), `${REMOVED} or ${REMOVED}/`);
});

test('a password that the URL parser takes for a host is redacted in a DNS error', () => {
  const url = 'https://user:my@Sesame-seed#x@backups/db';
  assert.equal(scrubber(secretsIn({ url }))('ENOTFOUND sesame-seed'), `ENOTFOUND ${REMOVED}`);
});

test("Quorate log lines are kept without a member's quoted text, and other lines keep only code locations", () => {
  const clean = (text: string, source: 'Member' | 'Operator' = 'Member') =>
    cleanLogLine(`T ${text}`, source, nothingKnown);
  const line = '{"level":"warn","event":"x","error":"no key \'abc\'"}';
  assert.equal(clean(line), `T {"level":"warn","event":"x","error":"no key '…'"}`);
  assert.equal(clean(line, 'Operator'), `T ${line}`);
  assert.equal(clean('TypeError: cannot read abc'), 'T TypeError (message omitted)');
  const frame = '    at Store.apply (file:///app/node/store/apply.js:10:5)';
  assert.equal(clean(frame), `T ${frame}`);
  assert.equal(clean('abc'), 'T (3 characters of unstructured output omitted)');
});

test('the keys of a slow request are omitted', () => {
  const line = 'T {"level":"warn","event":"slow_request","key":"a/","range_end":"a0","rows_scanned":5}';
  assert.equal(
    cleanLogLine(line, 'Member', nothingKnown),
    'T {"level":"warn","event":"slow_request","rows_scanned":5}',
  );
});
