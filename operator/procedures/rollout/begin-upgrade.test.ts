import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../../../client/api/status.ts';
import { finalizer, type RaftClusterSpecInput, type RaftClusterStatus } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import {
  clusterOf,
  image,
  instanceOf,
  observedOf,
  podOf,
  reportedStatusOf,
  startMs,
  votersSet,
} from '../../observe/testing/healthy.ts';
import type { Observed, PodView } from '../../observe/types.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { beginUpgrade, closedWindow } from './begin-upgrade.ts';
import { check, down, hibernating, reporting, type Situation, viewIn } from './testing/situation.ts';

const broken: Partial<PodView> = { isReady: false, phase: 'Pending', waitingReason: 'ImagePullBackOff' };

function keepsUp(id: number): NonNullable<ApiStatus['peers']>[number] {
  return { id, match: 9, state: 'Replicate', last_contact_ms: 10, round_trip_ms: 1 };
}

/** Three members, of which the last already runs `status.image`. The operator has another image. */
function latched(
  latchedImage: string,
  last: Partial<PodView>,
  operatorImage: string,
  spec: RaftClusterSpecInput = {},
): Observed {
  const target = { replicas: 3, readReplicas: 0, generation: 1 };
  const cluster = clusterOf(spec, { image: latchedImage, target });
  const templateHash = latchedImage === image ? 'now' : 'before';
  return observedOf({
    cluster: { ...cluster, metadata: { ...cluster.metadata, finalizers: [finalizer] } },
    operatorImage,
    instances: [
      instanceOf(0, {
        pod: podOf(0, { templateHash }),
        report: { kind: 'Responded', status: reportedStatusOf(0, { peers: [keepsUp(2), keepsUp(3)] }) },
      }),
      instanceOf(1, { pod: podOf(1, { templateHash }) }),
      instanceOf(2, {
        pod: podOf(2, { image: latchedImage, ...last }),
        report: last.isReady === false ? null : { kind: 'Responded', status: reportedStatusOf(2) },
      }),
    ],
  });
}

function latchedImage(observed: Observed): string | null {
  const { action } = decide(viewOf(observed));
  return action?.kind === 'Record' ? (action.status.image ?? null) : null;
}

test("removing a broken image from the spec switches to the operator's image automatically", () => {
  assert.equal(latchedImage(latched('no-such:1', broken, image)), image);
});

function withStatus(observed: Observed, status: RaftClusterStatus): Observed {
  return { ...observed, cluster: { ...observed.cluster, status: { ...observed.cluster.status, ...status } } };
}

/** Adds everything that delays a new image: another unhealthy cluster and a closed window. */
function heldBack(observed: Observed): Observed {
  const maintenance = { windows: [{ start: '0 2 * * 6', durationMinutes: 60 }], timeZone: 'UTC' };
  const cluster = { ...observed.cluster, spec: { ...observed.cluster.spec, maintenance } };
  return { ...observed, cluster, rollingElsewhere: 'apps/other' };
}

/**
 * Unresponsive members with `status.image` set to `wrong:1`.
 *
 * @param pod null if Kubernetes refuses to create it
 */
function allDown(pod: Partial<PodView> | null): Observed {
  const observed = latched('wrong:1', broken, image);
  const instances = observed.instances.map(({ ordinal }) =>
    instanceOf(ordinal, { pod: pod && podOf(ordinal, { image: 'wrong:1', ...pod }), report: null }),
  );
  return { ...observed, instances, configuration: null };
}

test('a rollback does not wait for other clusters, a window or members', () => {
  const halfWay = latched('wrong:1', broken, image);
  const unavailable = instanceOf(1, { pod: podOf(1, { isReady: false, phase: 'Unknown' }), report: null });
  const states = {
    'one pod does not start': halfWay,
    'the image starts': latched('wrong:1', {}, image),
    'the quorum hangs on that pod': {
      ...halfWay,
      instances: halfWay.instances.with(1, unavailable),
      configuration: null,
    },
    'no pod starts': allDown(broken),
    'no pod answers': allDown({ isReady: false }),
    'no pod is made': allDown(null),
  };
  for (const [state, observed] of Object.entries(states))
    assert.equal(latchedImage(withStatus(heldBack(observed), { lastGoodImage: image })), image, state);
});

test('a cluster whose image prevents bootstrap upgrades immediately, but one that is bootstrapping waits its turn', () => {
  const next = (pod: Partial<PodView>) => {
    const observed = withStatus(heldBack(allDown(pod)), { hasFormed: false });
    return latchedImage({
      ...observed,
      instances: observed.instances.map((instance) => ({ ...instance, volume: null })),
    });
  };
  assert.equal(next(broken), image);
  assert.equal(next({ isReady: false }), null);
});

test('a cluster that is down waits its turn for an untested image, and suggests a rollback', () => {
  const observed = withStatus(heldBack(allDown(broken)), {
    lastGoodImage: 'quorate:built-before',
    currentVersion: '1.0.0',
  });
  assert.equal(latchedImage(observed), null);
  const { blockers } = decide(viewOf(observed)).plan;
  const advice =
    'to roll back now, set spec.image to quorate:built-before, the last image with which all members were healthy';
  assert.ok(
    blockers.includes(`waiting for apps/other to be healthy with the operator's image; ${advice}`),
    blockers.join(),
  );
});

test("a broken operator image is replaced by the next operator's image", () => {
  assert.equal(latchedImage(latched('quorate:bad', broken, 'quorate:mended')), 'quorate:mended');
});

test('a cluster with a lost member does not upgrade', () => {
  assert.equal(latchedImage(latched(image, { isReady: false, phase: 'Unknown' }, 'quorate:new')), null);
});

test('a healthy cluster upgrades unless another one is upgrading', () => {
  assert.equal(latchedImage(latched(image, {}, 'quorate:new')), 'quorate:new');
  assert.equal(latchedImage({ ...latched(image, {}, 'quorate:new'), rollingElsewhere: 'apps/other' }), null);
});

test("a maintenance window delays only the operator's image, not spec.image or a repair", () => {
  // The observation is from a Friday at 03:04.
  const windows = {
    none: undefined,
    open: '0 3 * * *',
    closed: '0 2 * * 6',
    never: '0 0 31 2 *',
  };
  const members: Readonly<Record<string, readonly [latched: string, last: Partial<PodView>]>> = {
    well: [image, {}],
    'half-way to an image that does not start': ['quorate:bad', broken],
    'down, for another reason than the image that all have': [image, { ...broken, waitingReason: 'CrashLoopBackOff' }],
  };
  for (const [state, start] of Object.entries(windows)) {
    for (const [condition, [latchedBefore, last]] of Object.entries(members)) {
      for (const own of [undefined, 'mine:1']) {
        for (const rollingElsewhere of [null, 'apps/other']) {
          const maintenance = start === undefined ? {} : { maintenance: { windows: [{ start, durationMinutes: 60 }] } };
          const spec = { ...maintenance, ...(own === undefined ? {} : { image: own }) };
          const observed = latched(latchedBefore, last, 'quorate:new', spec);
          const isHeldBack = ['closed', 'never'].includes(state) && latchedBefore === image;
          const expected = own ?? (isHeldBack || rollingElsewhere !== null ? null : 'quorate:new');
          const found = latchedImage({ ...observed, rollingElsewhere });
          assert.equal(found, expected, `window ${state}, members ${condition}, ${own}, ${rollingElsewhere}`);
        }
      }
    }
  }
});

test('a cluster waiting for a window reports when it opens, and still heals and restarts pods', () => {
  const maintenance = { windows: [{ start: '0 2 * * 6', durationMinutes: 60 }], timeZone: 'Europe/Berlin' };
  const waiting = latched(image, {}, 'quorate:new', { maintenance });
  const { plan } = decide(viewOf({ ...waiting, sets: { Voters: votersSet, Readers: null } }));
  assert.equal(
    plan.reason,
    "the upgrade to the operator's image quorate:new is waiting for a maintenance window, which opens at 2026-01-03T01:00:00.000Z",
  );
  assert.deepEqual(plan.blockers, [plan.reason]);

  const outdated = waiting.instances.map((instance) => ({
    ...instance,
    pod: { ...instance.pod!, templateHash: 'before' },
  }));
  const edited = {
    ...waiting,
    nowMs: startMs + 60_000,
    instances: outdated,
    sets: { Voters: votersSet, Readers: null },
  };
  assert.equal(decide(viewOf(edited)).action?.kind, 'EvictPod', 'a setting of your own is rolled out');
});

const operatorImage = 'quorate:new';
const chosen = (reason: string) =>
  `ImageChosen: Selected image quorate:new for the members: it is the operator's image, and ${reason}`;
const waitsForOther = "waiting for apps/other to be healthy with the operator's image";
const gone = { pod: null, report: null };
const hibernation = { replicas: 3, readReplicas: 0 };

test('a cluster does not wait for others if its image is unsupported, or too old for its data', () => {
  const tooOld = (change: Partial<PodView>) => ({
    instances: { 2: { ...down(2, 'old', 60, change), ...reporting(2, { state: 'Parked', reason: 'NewerFormat' }) } },
  });
  check(beginUpgrade, { observed: { operatorImage, rollingElsewhere: 'apps/other' } }, [
    [{ status: { hibernation, currentVersion: '0.5.0' } }, chosen('the operator does not support the previous one')],
    [{ status: { hibernation, currentVersion: '1.0.0' } }, waitsForOther],
    [tooOld({}), chosen('the previous image is too old for the data')],
    [tooOld({ image: 'quorate:earlier' }), waitsForOther],
  ]);
});

test('an upgrade waits for a member without a pod, except before the bootstrap and during a hibernation', () => {
  const waiting = "the upgrade to the operator's image starts when db-0 is healthy";
  const upgrading = chosen('no other cluster is upgrading');
  check(beginUpgrade, { instances: [gone, gone, gone], observed: { operatorImage, configuration: null } }, [
    [{}, waiting],
    [{ status: { hasFormed: false } }, upgrading],
    [{ ...hibernating, status: { ...hibernating.status, hibernation } }, upgrading],
    [hibernating, waiting],
    [{ status: { hibernation } }, waiting],
  ]);
});

test('an upgrade does not wait for a member that is leaving, or that the current image may have broken', () => {
  const upgrading = chosen('no other cluster is upgrading');
  const earlier = (ordinal: number) => ({ pod: podOf(ordinal, { image: 'quorate:earlier', templateHash: 'old' }) });
  const waiting = "the upgrade to the operator's image starts when db-2 is healthy";
  check(beginUpgrade, { observed: { operatorImage } }, [
    [{ instances: { 2: down(2, 'now', 60) }, spec: { replicas: 2 } }, upgrading],
    [{ instances: [earlier(0), earlier(1), down(2, 'now', 60)] }, upgrading],
    [{ instances: [earlier(0), earlier(1), gone] }, waiting],
    [{ instances: { 2: down(2, 'old', 60, { ...broken, image: 'quorate:earlier' }) } }, waiting],
  ]);
});

test('a rollback is suggested only if another image was good, and the current one keeps members down', () => {
  const instances = [0, 1, 2].map((ordinal) => down(ordinal, 'now', 60, broken));
  const observed = { operatorImage, rollingElsewhere: 'apps/other' };
  check(beginUpgrade, { instances, observed: { ...observed, configuration: null } }, [
    [{}, waitsForOther],
    [{ status: { lastGoodImage: image } }, waitsForOther],
    [{ status: { lastGoodImage: 'quorate:earlier' }, instances: {}, observed }, waitsForOther],
  ]);
});

test('a closed window is reported only while it delays an upgrade', () => {
  const closedFor = (start: string, situation: Situation = {}) => {
    const spec = { maintenance: { windows: [{ start, durationMinutes: 60 }] } };
    return closedWindow(viewIn({ spec, observed: { operatorImage }, ...situation }));
  };
  assert.deepEqual(closedFor('0 0 31 2 *'), {
    reason: 'NoWindowOpens',
    why:
      "the upgrade to the operator's image quorate:new is waiting for a maintenance window, but no window ever opens: " +
      '0 0 31 2 * (UTC) never matches a date',
  });
  for (const status of [{ image: operatorImage }, { lastGoodImage: operatorImage }, { hasFormed: false }])
    assert.equal(closedFor('0 2 * * 6', { status }), null, JSON.stringify(status));
});
