import assert from 'node:assert/strict';
import { test } from 'node:test';
import { certificateWarnings } from './certificate-warnings.ts';

const nowMs = Date.parse('2027-01-01T00:00:00Z');
const inDays = (days: number): number => nowMs + days * 86_400_000;

test('warns from 30 days before a certificate expires, and about files that are not in use', () => {
  const statuses: Parameters<typeof certificateWarnings>[0] = [
    { name: 'm1' },
    { name: 'm2', certificates: [{ use: 'peer', not_after_ms: inDays(31), warning: 'peer.crl does not revoke it' }] },
    {
      name: 'm3',
      certificates: [
        { use: 'peer', not_after_ms: inDays(-1) },
        { use: 'client', not_after_ms: inDays(30), problem: 'cannot use client.key' },
      ],
    },
  ];
  assert.deepEqual(certificateWarnings(statuses, nowMs), [
    'on m2, peer.crl does not revoke it',
    'the peer certificate of m3 expired at 2026-12-31T00:00:00.000Z: renew it',
    'the client certificate of m3 expires at 2027-01-31T00:00:00.000Z: renew it',
    'm3 has not loaded its client TLS files: cannot use client.key',
  ]);
});
