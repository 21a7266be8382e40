import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../../api/types.ts';
import { clusterOf, instanceOf, ledInstances, observedOf } from '../../observe/testing/healthy.ts';
import type { Observed } from '../../observe/types.ts';
import { type ConfiguredView, viewOf } from '../../view/cluster-view.ts';
import { awaitRestoredData, awaitRestoredObjects, markCluster } from './restored-objects.ts';

const createdMs = Date.parse(clusterOf().metadata.creationTimestamp);

function restored(change: Partial<Observed>, spec: RaftClusterSpecInput = {}) {
  const origin = { kind: 'Restored', missingSecrets: [] } as const;
  return viewOf(
    observedOf({ cluster: clusterOf(spec), origin, configuration: null, instances: ledInstances(), ...change }),
  );
}

/** The objects that the operator waits for. */
function awaitedIn(...scene: Parameters<typeof restored>): string | null {
  const outcome = awaitRestoredObjects(restored(...scene));
  if (outcome.kind !== 'Wait') return null;
  assert.equal(outcome.mayApply, false);
  return /^waiting up to 5 minutes for (.*);/.exec(outcome.blockers[0]!)![1]!;
}

test('a restored RaftCluster creates nothing until its Secrets, volumes and pods are restored too', () => {
  assert.equal(awaitedIn({}), null);
  assert.equal(awaitedIn({ origin: { kind: 'Restored', missingSecrets: ['db-ca'] } }), 'Secret db-ca');
  assert.equal(
    awaitedIn({ instances: ledInstances([0, { volume: null }], [2, { pod: null }]) }),
    'volume data-db-0, pod db-2',
  );
  assert.match(awaitedIn({}, { readReplicas: 1 })!, /^volume data-db-\w+-0, pod db-\w+-0$/);
});

test('the wait ends after five minutes, and does not apply to a hibernating or an original RaftCluster', () => {
  assert.notEqual(awaitedIn({ instances: [], nowMs: createdMs + 299_999 }), null);
  assert.equal(awaitedIn({ instances: [], nowMs: createdMs + 300_000 }), null);
  assert.equal(awaitedIn({ instances: [] }, { replicas: 0, readReplicas: 1 }), null);
  assert.equal(awaitedIn({ instances: [], origin: { kind: 'Marked' } }), null);
});

test('a restored RaftCluster without data never bootstraps, and starts pods only to read a volume', () => {
  const empty = instanceOf(0, { pod: null, report: null, volume: null });
  assert.partialDeepStrictEqual(awaitRestoredData(restored({ instances: [empty] })), { kind: 'Wait', mayApply: false });
  const instances = [empty, instanceOf(1, { pod: null, report: null })];
  assert.partialDeepStrictEqual(awaitRestoredData(restored({ instances })), { kind: 'Wait', mayApply: true });
  assert.equal(awaitRestoredData(restored({ origin: { kind: 'Unmarked' } })).kind, 'Skip');
});

test('the status of a new cluster mentions no restore while the operator marks it', () => {
  const outcome = markCluster(viewOf(observedOf({ origin: { kind: 'Unmarked' } })) as ConfiguredView);
  assert.partialDeepStrictEqual(outcome, { action: { kind: 'MarkCluster' } });
  assert.doesNotMatch(JSON.stringify(outcome), /restore/i);
});
