import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FORMAT, INITIAL_FORMAT } from '../../formats/data-formats.ts';
import { ANONYMOUS, BY_MEMBER } from '../../store/cluster/auth/proposer.ts';
import type { ProposalOptions } from '../api/types.ts';
import type { Replica } from '../replica/replica.ts';
import { adoptFormat } from './required-format.ts';

test('the raise waits for a leader as its write would, but takes neither its proposer nor its idempotency key', async () => {
  const submitted: unknown[] = [];
  const writes = { submit: (...args: unknown[]) => submitted.push(args) };
  const waiting = { timeoutMs: 1, maxWaitMs: 9, isWanted: () => true, mayForward: false };
  const idempotency = { key: 'k', fingerprint: Buffer.alloc(1) };
  const options: ProposalOptions = { ...waiting, proposer: ANONYMOUS, idempotency };
  for (const clusterFormat of [INITIAL_FORMAT, FORMAT])
    await adoptFormat({ state: { clusterFormat }, writes } as unknown as Replica, options);
  assert.deepEqual(submitted, [
    [
      { kind: 'RaiseFormat', format: FORMAT },
      { ...waiting, proposer: BY_MEMBER },
    ],
  ]);
});
