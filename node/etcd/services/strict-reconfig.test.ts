import assert from 'node:assert/strict';
import test from 'node:test';
import { mayAdd, mayRemove, type VoterView } from './strict-reconfig.ts';

/** The view of voter 1, given how long each other voter has been connected. */
function view(...othersMs: (number | null)[]): VoterView {
  return { voters: [1, ...othersMs.map((_, at) => at + 2)], self: 1, connectedMs: (id) => othersMs[id - 2] ?? null };
}

test('an addition needs a stable quorum of the enlarged cluster', () => {
  assert.equal(mayAdd(view()), true);
  assert.equal(mayAdd(view(5000, 5000)), true);
  assert.equal(mayAdd(view(5000, 4999)), false);
  assert.equal(mayAdd(view(5000, null)), false);
  assert.equal(mayAdd(view(5000, 5000, 5000, null)), true);
});

test('removing a connected voter needs a stable quorum of the remaining ones', () => {
  assert.equal(mayRemove(view(5000, 5000), 2), true);
  assert.equal(mayRemove(view(5000), 2), true);
  assert.equal(mayRemove(view(100, 100), 2), false);
  assert.equal(mayRemove(view(5000, null), 2), false);
  assert.equal(mayRemove(view(5000, null), 1), false);
});

test('a learner or a disconnected voter can be removed from an unstable cluster', () => {
  assert.equal(mayRemove(view(100, null), 3), true);
  assert.equal(mayRemove(view(100, null), 4), true);
  assert.equal(mayRemove(view(100, null), 1), false);
  assert.equal(mayRemove(view(), 1), true, 'the store has a better error for the last voter');
});
