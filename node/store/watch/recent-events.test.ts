import assert from 'node:assert/strict';
import test from 'node:test';
import type { AppliedEvent } from '../engine/applied-batch.ts';
import { RecentEvents } from './recent-events.ts';

/** Events of one revision, one for each value. */
function eventsAt(revision: number, values: readonly Buffer[]): AppliedEvent[] {
  const key = Buffer.from('k');
  return values.map((value, sub) => {
    const item = { key, value, createRevision: revision, modRevision: revision, version: 1, lease: 0n };
    return { event: { kind: 'Put', item, sub, previous: null }, keyText: 'k', previous: null };
  });
}

const small = Buffer.from('v');

function positions(events: readonly AppliedEvent[]): string[] {
  return events.map(({ event }) => `${event.item.modRevision}.${event.sub}`);
}

test('recent events are found from any position', () => {
  const recent = new RecentEvents(1, 4096);
  for (let revision = 2; revision < 5000; revision += 1) recent.add(eventsAt(revision, [small, small]), revision);
  assert.ok(recent.firstRevision > 2000 && recent.firstRevision < 4000);
  assert.deepEqual(positions(recent.since({ revision: 4998, sub: 1 })), ['4998.1', '4999.0', '4999.1']);
  assert.equal(recent.since({ revision: 3990, sub: 0 }).length, 2 * (5000 - 3990));
  assert.deepEqual(recent.since({ revision: 5000, sub: 0 }), []);
});

test('memory use counts each backing buffer once', () => {
  const recent = new RecentEvents(1, 4096);
  const shared = Buffer.alloc(1 << 20);
  for (let revision = 2; revision < 100; revision += 1)
    recent.add(eventsAt(revision, [shared.subarray(0, 1)]), revision);
  assert.equal(recent.firstRevision, 2);
  for (let revision = 100; revision < 110; revision += 1) {
    recent.add(eventsAt(revision, [Buffer.alloc(1 << 20).subarray(0, 1)]), revision);
  }
  assert.ok(recent.firstRevision > 100);
});

test('an oversized batch is not retained', () => {
  const recent = new RecentEvents(1, 4096);
  recent.add(
    eventsAt(
      2,
      Array.from({ length: 10_000 }, () => small),
    ),
    2,
  );
  assert.equal(recent.firstRevision, 3);
  assert.deepEqual(recent.since({ revision: 3, sub: 0 }), []);
});

test('thousands of reconnecting watches do not each scan all events', () => {
  const recent = new RecentEvents(1, 4096);
  const count = 6000;
  for (let n = 0; n < count; n += 1) {
    recent.add([{ ...eventsAt(n + 2, [small])[0]!, keyText: `k/${n}/x` }], n + 2);
  }
  let looks = 0;
  for (const event of recent.since({ revision: 2, sub: 0 })) {
    const { keyText } = event;
    Object.defineProperty(event, 'keyText', {
      get: () => {
        looks += 1;
        return keyText;
      },
    });
  }
  for (let n = 0; n < count; n += 1) {
    const prefix = { from: `k/${n}/`, to: `k/${n}0` };
    assert.deepEqual(positions(recent.since({ revision: 2, sub: 0 }, prefix)), [`${n + 2}.0`]);
  }
  assert.ok(looks < 100 * count, `${looks} looks`);
});
