import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { locationDigest } from '../../operator/api/backup.ts';
import { type RaftClusterSpecInput, raftClusterSpec } from '../../operator/api/spec.ts';
import type { RaftClusterStatus } from '../../operator/api/types.ts';
import {
  clusterOf,
  configurationOf,
  instanceOf,
  ledInstances,
  memberOf,
  observedOf,
  podOf,
  settledOf,
  votersSet,
} from '../../operator/observe/testing/healthy.ts';
import type { Observed } from '../../operator/observe/types.ts';
import { requestedView } from '../../operator/procedures/restore/testing/requested.ts';
import { type Forecast, forecast } from './forecast.ts';
import { forecastLines } from './forecast-lines.ts';

/** The template hashes for a spec. As with the real builders, a new image or a restart changes the template. */
const hashes = ({ status, spec }: Observed['cluster']): Observed['templateHashes'] => {
  const isAsBefore = status.image === 'quorate:1.0.0' && spec.restartedAt === undefined;
  return isAsBefore ? { Voters: 'now', Readers: 'now' } : { Voters: 'next', Readers: 'next' };
};

function reported({ steps, end }: Forecast): string[] {
  return [...steps.map(({ action, subject }) => `${action.kind} ${subject}`), end];
}

function of(spec: RaftClusterSpecInput, status: RaftClusterStatus = {}, change: Partial<Observed> = {}): Forecast {
  const observed = settledOf(spec, { image: 'quorate:1.0.0', ...status }, change);
  return forecast({ ...observed, templateHashes: hashes(observed.cluster) }, hashes);
}

test('a cluster that matches its spec needs no steps', () => {
  assert.deepEqual(reported(of({ replicas: 3 })), ['Done']);
});

test('members keep reporting that authentication is enabled, including restarted and new members', () => {
  const instances = ledInstances().map((instance) =>
    instance.report?.kind === 'Responded'
      ? { ...instance, report: { ...instance.report, status: { ...instance.report.status, auth_enabled: true } } }
      : instance,
  );
  assert.deepEqual(reported(of({ authentication: 'Enabled' }, {}, { instances })), ['Done']);
  assert.deepEqual(reported(of({ authentication: 'Disabled' }, {}, { instances })), ['SetAuthentication db', 'Done']);
  const change = { replicas: 5, restartedAt: '2026-01-01T00:00:00Z' };
  assert.deepEqual(
    reported(of({ ...change, authentication: 'Enabled' }, {}, { instances })),
    reported(of(change, {}, { instances })),
  );
});

test('scaling in during a halted rollout ends with the refusal to restart a healthy member', () => {
  const pod = podOf(2, { templateHash: 'next', isReady: false, phase: 'Pending', waitingReason: 'ImagePullBackOff' });
  const instances = ledInstances([2, { pod, report: null }]);
  const predicted = of(
    { replicas: 2, image: 'quorate:typo' },
    { image: 'quorate:typo' },
    {
      instances,
      configuration: configurationOf(3),
      sets: { Voters: { ...votersSet, templateHash: 'next' }, Readers: null },
    },
  );
  assert.deepEqual(reported(predicted), [
    'Record db',
    'RemoveMember db-2',
    'ScaleSet db',
    'DeleteVolume data-db-2',
    'Waits',
  ]);
  assert.match(forecastLines('db', predicted).join('\n'), /then waits: db-1 is not restarted yet: .*ImagePullBackOff/);
});

test('scaling from three to five adds one member at a time, each as a learner first', () => {
  const newMember = (ordinal: number) => [
    `AddLearner db-${ordinal}`,
    `MarkVolume data-db-${ordinal}`,
    `Join db-${ordinal}`,
    `Promote db-${ordinal}`,
  ];
  const steps = reported(of({ replicas: 5 }));
  assert.deepEqual(steps.slice(0, 2), ['Record db', 'ScaleSet db']);
  assert.equal(steps.at(-1), 'Done');
  for (const ordinal of [3, 4]) {
    const actions = steps.filter((step) => newMember(ordinal).includes(step));
    assert.deepEqual([...new Set(actions)].sort(), newMember(ordinal).sort());
  }
  assert.ok(steps.indexOf('Promote db-3') < steps.indexOf('AddLearner db-4'));
});

test('scaling from three to one keeps the leader, removes members before their pods, and deletes volumes last', () => {
  const steps = reported(of({ replicas: 1 }, {}, { configuration: configurationOf(3) }));
  assert.deepEqual(steps, [
    'Record db',
    'Record db-2',
    'LeaveServices db-2',
    'RemoveMember db-2',
    'Record db-1',
    'LeaveServices db-1',
    'RemoveMember db-1',
    'ScaleSet db',
    'DeleteVolume data-db-1',
    'DeleteVolume data-db-2',
    'Done',
  ]);
});

test('the documented output matches the actual output', () => {
  const page = readFileSync(new URL('../../docs/kubernetes/kubectl-plugin.md', import.meta.url), 'utf8');
  const [, shown] = /^\$ kubectl quorate plan db --replicas=1\n([\s\S]*?)^```/m.exec(page) ?? [];
  const lines = forecastLines('db', of({ replicas: 1 }, {}, { configuration: configurationOf(3) }));
  assert.equal(lines.map((line) => `${line}\n`).join(''), shown);
});

test('a rolling restart restarts the followers first, and the leader after a leadership transfer', () => {
  const steps = reported(of({ restartedAt: '2026-01-02T03:04:05Z' }));
  assert.deepEqual(steps, ['EvictPod db-2', 'EvictPod db-1', 'TransferLeader db-0', 'EvictPod db-0', 'Done']);
});

test('a hibernated cluster resumes with its previous members before it scales up', () => {
  const members = [0, 1, 2].map((ordinal) => {
    const { name, id, incarnation } = memberOf(ordinal);
    return { name, memberID: String(id), incarnation, role: 'Follower' as const, ready: false };
  });
  const instances = [0, 1, 2].map((ordinal) => instanceOf(ordinal, { pod: null, report: null }));
  const sleeping = settledOf(
    { replicas: 5 },
    {},
    { instances, configuration: null, configurationError: 'nobody answers' },
  );
  const { Voters } = sleeping.sets;
  const status = { members, hibernation: { replicas: 3, readReplicas: 0 } };
  const result = of({ replicas: 5 }, status, {
    instances,
    configuration: null,
    configurationError: 'nobody answers',
    sets: { Voters: { ...Voters!, replicas: 0 }, Readers: null },
  });
  const steps = reported(result);
  assert.deepEqual(steps.slice(0, 4), ['ScaleSet db', 'Record db', 'Record db', 'ScaleSet db']);
  assert.deepEqual(steps.slice(-2), ['Promote db-4', 'Done']);
});

test('a new cluster bootstraps once all initial members are running, including when it restores an archive', () => {
  const restore = { archive: { destination: { volume: { claimName: 'backups' } } } };
  for (const spec of [{ replicas: 3 }, { replicas: 3, bootstrap: { restore } }]) {
    const created = observedOf({
      cluster: { ...clusterOf(), spec: raftClusterSpec.parse(spec), status: {} },
      instances: [],
      configuration: null,
      configurationError: 'no member of the cluster responds',
      comparison: { kind: 'Unknown' },
      pdb: null,
    });
    const steps = reported(forecast(created, hashes));
    assert.deepEqual(steps.slice(0, 2), ['AddFinalizer db', 'Record db']);
    assert.ok(
      steps.some((step) => step.startsWith('Bootstrap db-0')),
      steps.join('; '),
    );
    assert.equal(steps.at(-1), 'Done');
  }
});

test('an unavailable member is not assumed to come back', () => {
  const unavailable = instanceOf(2, { report: { kind: 'Unreachable', error: 'connection refused' } });
  const { instances } = settledOf({}, {});
  const result = of(
    { restartedAt: '2026-01-02T03:04:05Z' },
    {},
    { instances: [instances[0]!, instances[1]!, unavailable] },
  );
  assert.deepEqual(reported(result), ['Waits']);
  assert.match(result.plan.reason, /db-2/);
});

test('all volumes are expanded when they fill up', () => {
  const instances = ledInstances().map((instance) => {
    assert.ok(instance.report?.kind === 'Responded');
    const disk = { disk_free_bytes: 2 ** 27, disk_size_bytes: 2 ** 30 };
    return { ...instance, report: { ...instance.report, status: { ...instance.report.status, ...disk } } };
  });
  const result = of({ storage: { size: '1Gi', growTo: '8Gi' } }, {}, { instances });
  assert.deepEqual(reported(result), [
    'Record db',
    'GrowVolume data-db-0',
    'GrowVolume data-db-1',
    'GrowVolume data-db-2',
    'Done',
  ]);
});

test("the operator's new image is not rolled out outside the maintenance window, but a user's change is", () => {
  const maintenance = { windows: [{ start: '0 2 * * 6', durationMinutes: 60 }] };
  const waiting = of({ maintenance }, {}, { operatorImage: 'quorate:2' });
  assert.deepEqual(forecastLines('db', waiting), [
    "The operator waits: the upgrade to the operator's image quorate:2 is waiting for a maintenance window, which opens at 2026-01-03T02:00:00.000Z.",
  ]);
  const restarted = of({ maintenance, restartedAt: '2026-01-02T03:00:00Z' }, {}, { operatorImage: 'quorate:2' });
  assert.ok(reported(restarted).some((step) => step.startsWith('EvictPod')));
  assert.equal(restarted.end, 'Waits');
});

test('the plan shows who can connect if that changes', () => {
  const instances = ledInstances().map((instance) =>
    instance.report?.kind === 'Responded'
      ? { ...instance, report: { ...instance.report, status: { ...instance.report.status, auth_enabled: false } } }
      : instance,
  );
  const linesOf = (spec: RaftClusterSpecInput, hasDefault: boolean): string => {
    const policies = { hasDefault, hasDeclared: false, others: [] };
    const access = { raftUser: null, isExposed: false, policies };
    return forecastLines('db', of(spec, {}, { instances, access })).join('\n');
  };
  assert.match(linesOf({}, true), /^Nothing to do/);
  assert.match(linesOf({}, false), /^Access changes\. Only pods in namespace \w+ can connect.*\nThe cluster then/);
  assert.match(linesOf({ authentication: 'Disabled' }, true), /^Access changes\. .*any client/);
  assert.match(
    linesOf({ services: { client: { type: 'NodePort' } } }, true),
    /^1\. enable authentication: spec.services.client.type is NodePort.*\nAccess changes\. Authentication is on/,
  );
});

test('no member starts while backups of the RaftCluster exist', () => {
  const spec = { backup: { destination: { s3: { bucket: 'backups' } } } };
  const clusters = [{ clusterID: 'ff', from: 'Monday', until: 'Friday' }];
  const existingBackups = { location: locationDigest(clusterOf(spec).spec.backup!), clusters, overlap: false };
  const status = { hasFormed: undefined, clusterID: undefined, existingBackups };
  const nothing = { sets: { Voters: null, Readers: null }, instances: [], configuration: null };
  assert.deepEqual(reported(of(spec, status, nothing)), ['Waits']);
});

test('a forecast does not guess the outcome of a restore', () => {
  const { observed } = requestedView({ step: 'Stopping', status: { image: 'quorate:1.0.0' } });
  const predicted = forecast(observed, hashes);
  assert.deepEqual(reported(predicted), ['Waits']);
  assert.match(predicted.plan.reason, /restore is in progress/);
});
