import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { QuorateError } from '../client/errors.ts';
import { unknownAfter } from '../client/retry.ts';
import { Follower, type FollowerOptions } from './follower.ts';

test('who follows a source that was stopped hears that the cluster has taken over', { timeout: 60_000 }, async () => {
  const refusal = new QuorateError('follower', 'this cluster follows no other');
  for (const error of [refusal, unknownAfter(refusal)])
    await assert.rejects(followerTold(error).keepUp(new AbortController().signal), error);
});

function followerTold(error: QuorateError): Follower {
  return new Follower({
    cluster: {
      replay: async () => {
        throw error;
      },
    },
    source: {
      position: async () => ({ revision: 7 }),
      watch: async function* (_: number, signal: AbortSignal) {
        yield { events: [], isContinued: false };
        await once(signal, 'abort');
      },
    },
    sourceId: 'a',
    revision: 7,
    onRevision: () => undefined,
  } as unknown as FollowerOptions);
}
