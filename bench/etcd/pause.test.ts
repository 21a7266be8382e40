import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alternateWithPauses, type Prepare } from './pause.ts';

test('every round follows a full pause, which the clusters share', async () => {
  assert.deepEqual(await listStarts(10), ['a0 at 70', 'b0 at 80', 'a1 at 140', 'b1 at 150']);
});

test("a cluster does not wait if the other's load outlasts the pause", async () => {
  assert.deepEqual(await listStarts(100), ['a0 at 200', 'b0 at 300', 'a1 at 400', 'b1 at 500']);
});

async function listStarts(loadMs: number): Promise<string[]> {
  let nowMs = 0;
  const sleep = async (ms: number): Promise<void> => {
    nowMs += ms;
  };
  const starts: string[] = [];
  const clusters = ['a', 'b'].map(
    (name): Prepare =>
      async () => {
        await sleep(loadMs);
        return (round) => {
          starts.push(`${name}${round} at ${nowMs}`);
          return sleep(loadMs);
        };
      },
  );
  await alternateWithPauses(clusters, 2, 60, { nowMs: () => nowMs, sleep });
  return starts;
}
