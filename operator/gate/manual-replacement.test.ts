import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../../client/api/status.ts';
import {
  configurationOf,
  instanceOf,
  peerOf,
  podOf,
  reportedStatusOf,
  settledOf,
  volumeOf,
} from '../observe/testing/healthy.ts';
import type { Observed, ObservedInstance } from '../observe/types.ts';
import { viewOf } from '../view/cluster-view.ts';
import { manualReplacementRefusal } from './manual-replacement.ts';

const reporting = (ordinal: number, change: Partial<ApiStatus>): Partial<ObservedInstance> => ({
  report: { kind: 'Responded', status: reportedStatusOf(ordinal, change) },
});

const states = {
  healthy: () => ({}),
  down: (ordinal) => ({ pod: podOf(ordinal, { isReady: false }), report: null }),
  unreachable: () => ({ report: { kind: 'Unreachable', error: 'timeout' } }),
  stopping: (ordinal) => ({ pod: podOf(ordinal, { deletionDueMs: 1 }) }),
  claimDeleted: (ordinal) => ({ volume: volumeOf(ordinal, { isTerminating: true }) }),
  directoryDeleted: (ordinal) => reporting(ordinal, { data_directory_deleted: true }),
} satisfies Record<string, (ordinal: number) => Partial<ObservedInstance>>;

type State = keyof typeof states;

/** The verdict on the last of the voters, which follow a healthy leader. */
function verdict(followers: readonly State[], change: Partial<Observed> = {}): string {
  const leader = instanceOf(0, reporting(0, { peers: [2, 3, 4, 5].map(peerOf), last_index: 9 }));
  const instances = [leader, ...followers.map((state, index) => instanceOf(index + 1, states[state](index + 1)))];
  const view = viewOf(settledOf({}, {}, { instances, configuration: configurationOf(instances.length), ...change }));
  return manualReplacementRefusal(view, view.instances.at(-1)!) ?? 'allowed';
}

function combinations(length: number): State[][] {
  if (length === 0) return [[]];
  return combinations(length - 1).flatMap((rest) => (Object.keys(states) as State[]).map((state) => [state, ...rest]));
}

test('a member that may be serving needs all other voters, and any other member needs a quorum of them', () => {
  for (const [voters, quorum] of [
    [1, 1],
    [2, 2],
    [3, 2],
    [4, 3],
    [5, 3],
  ] as const) {
    for (const followers of combinations(voters - 1)) {
      const dependable = voters === 1 ? 0 : 1 + followers.slice(0, -1).filter((state) => state === 'healthy').length;
      const mayServe = ['healthy', 'unreachable', 'claimDeleted'].includes(followers.at(-1) ?? 'healthy');
      const isSafe = dependable >= quorum && (!mayServe || dependable === voters - 1);
      assert.equal(verdict(followers) === 'allowed', isSafe, followers.join());
    }
  }
});

test("a failed TLS handshake with a ready member's pod does not weaken the check", () => {
  for (const tlsFailure of ['Closed', 'Certificate'] as const) {
    const target = instanceOf(4, { report: { kind: 'Unreachable', error: 'handshake', tlsFailure } });
    const leader = instanceOf(0, reporting(0, { peers: [2, 3, 4, 5].map(peerOf), last_index: 9 }));
    const instances = [leader, instanceOf(1), instanceOf(2), instanceOf(3, states.down(3)), target];
    assert.match(verdict([], { instances, configuration: configurationOf(5) }), /^voter db-3 is not healthy/);
  }
});

test('a refusal names the voter at fault, and says what to do', () => {
  assert.match(verdict(['down', 'healthy']), /^voter db-1 is not healthy: wait/);
  assert.match(verdict(['claimDeleted', 'healthy']), /depends on volume data-db-1, .*take a snapshot/);
  assert.match(verdict(['healthy']), /scale the cluster to three voters/);
});

test('nothing is discarded while the membership or the correct data is unknown', () => {
  const healthy = ['healthy', 'healthy'] as const;
  assert.match(verdict(healthy, { configuration: null, configurationError: 'timeout' }), /no quorum .*timeout/);
  assert.match(verdict(healthy, { configuration: { ...configurationOf(3), leaving: [1] } }), /membership change/);
  assert.match(verdict(healthy, { comparison: { kind: 'Differs', members: [], isDecided: false } }), /no majority/);
});

test('a member whose data differs may be discarded, but not the data that it differs from', () => {
  const differing = (name: string) => ({ comparison: { kind: 'Differs', members: [name], isDecided: true } }) as const;
  assert.equal(verdict(['healthy', 'healthy'], differing('db-2')), 'allowed');
  assert.match(verdict(['healthy', 'healthy'], differing('db-1')), /db-1 is not healthy/);
});
