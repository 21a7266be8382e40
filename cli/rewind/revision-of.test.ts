import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '../../client/client.ts';
import type { KeyChange } from '../../client/keys/history.ts';
import { revisionOf } from './revision-of.ts';

const TIME = new Date('2026-12-18T14:05:00Z');
const scope = { key: Buffer.from('a/'), isPrefix: true, excluded: [] };

async function* mark(changes: AsyncIterable<KeyChange>) {
  for await (const change of changes) yield { change, hasEffect: !String(change.item.keyBytes).startsWith('a/noisy') };
}

/** Each change is its key and, if it has an exact time, its distance from the target in seconds. The first is revision 10. */
function resolve(
  changes: readonly (readonly [key: string, seconds?: number])[],
  response: object = {},
): Promise<number> {
  const client = {
    revisionAt: async () => ({ revision: 9, time: '', latest_revision: 9 + changes.length, ...response }),
    history: () =>
      changes
        .map(([key, seconds]) => ({ key, seconds }))
        .map(({ key, seconds }, index) => ({
          type: 'put',
          item: { keyBytes: Buffer.from(key), modRevision: 10 + index },
          time: new Date(TIME.getTime() + 1000 * (seconds ?? 5)).toISOString(),
          ...(seconds !== undefined && { user: 'ann' }),
        }))
        .reverse(),
  } as unknown as Client;
  return revisionOf(client, TIME, scope, mark);
}

test('rejects an ambiguous time', async () => {
  await assert.rejects(resolve([], { first_revision: 3 }), /set back; .* first at revision 3 and last at 9/);
});

test('exact times decide, also for the changes beyond them', async () => {
  assert.equal(await resolve([]), 9);
  assert.equal(
    await resolve([
      ['a/1', -2],
      ['a/2', 0],
      ['a/1', 2],
    ]),
    11,
  );
  assert.equal(await resolve([['a/1'], ['a/2', -1], ['a/1', 1], ['a/3']]), 11);
  assert.equal(await resolve([['a/1', 1], ['a/3']]), 9);
});

test('changes without exact times are listed, unless they have no effect', async () => {
  await assert.rejects(
    resolve([['a/1', -1], ['a/2'], ['a/3'], ['a/4', 1]]),
    /:\n {2}revision 12: put a\/3\n {2}revision 11: put a\/2\npass --to/,
  );
  assert.equal(await resolve([['a/noisy/1']]), 9);
  await assert.rejects(resolve(Array.from({ length: 25 }, () => ['a/1'] as const)), /and 5 earlier changes/);
});
