import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { configurationOf, podOf, reportedStatusOf, startMs } from '../../operator/observe/testing/healthy.ts';
import { makePlan } from './plan.ts';
import type { Selection } from './targets.ts';
import { type Changes, claim, down, GIB, situationOf, spare, unbound } from './testing/situations.ts';

const byClass: Selection = { kind: 'OtherClass' };
const named = (...names: readonly string[]): Selection => ({ kind: 'Named', names });
const fast = { storage: { storageClassName: 'fast' } };
const since = new Date(startMs).toISOString();

/** The members in the plan's order, after `sets` if it recreates a StatefulSet. */
function order(changes: Changes, selection: Selection): string {
  const plan = makePlan(situationOf(changes), selection);
  if (plan === null) return 'nothing';
  return [...plan.setUids.map(() => 'sets'), ...plan.targets.map(({ name }) => name)].join(' ');
}

test('the plan for another class is the one that the manual shows', () => {
  const { lines } = makePlan(situationOf({ spec: fast }), byClass)!;
  assert.equal(lines.length, 4);
  const manual = readFileSync(new URL('../../docs/kubernetes/storage.md', import.meta.url), 'utf8');
  assert.ok(manual.includes(lines.join('\n   ')), lines.join('\n'));
});

test('unfinished members come first, then unhealthy ones, and the leader last', () => {
  assert.equal(order({}, named('db-0', 'db-2', 'db-2')), 'db-2 db-0');
  assert.equal(order({ instances: { 2: down(2) } }, named('db-1', 'db-2')), 'db-2 db-1');
  assert.equal(order({ instances: { 0: claim(0, { isTerminating: true }) } }, named('db-1')), 'db-0 db-1');
});

test('only volumes of another class are selected, and only if the spec names one', () => {
  const template = { className: 'fast' };
  assert.equal(order({ spec: fast, template, instances: { 1: claim(1, {}, 'fast') } }, byClass), 'db-2 db-0');
  const standard = { storage: { storageClassName: 'standard' } };
  assert.equal(order({ spec: standard, template: { className: 'standard' } }, byClass), 'nothing');
  assert.equal(order({ spec: standard }, byClass), 'sets');
  assert.throws(() => order({ instances: { 1: claim(1, {}, 'old') } }, byClass), /names no StorageClass/);
  assert.throws(() => order({}, named('db-3')), /no member db-3 .*db-0, db-1, db-2/);
});

test("another cluster's data is deleted only by name", () => {
  const status = reportedStatusOf(1, { state: 'Parked', reason: 'ForeignCluster' });
  const changes: Changes = { spec: fast, instances: { 1: { report: { kind: 'Responded', status } } } };
  assert.throws(() => order(changes, byClass), /db-1 is not healthy/);
  assert.equal(order(changes, named('db-1')), 'sets db-1');
});

test('a reverted spec finishes the member whose claim was never bound, although it is down', () => {
  const stuck = { template: { className: 'broken' }, instances: { 1: unbound(1, 'broken') } };
  assert.equal(order({ ...stuck, spec: { storage: { storageClassName: 'standard' } } }, byClass), 'sets db-1');
  assert.equal(order(stuck, byClass), 'sets db-1');
  assert.equal(order(stuck, named('db-2')), 'sets db-1 db-2');
  const unreverted = { ...stuck, spec: { storage: { storageClassName: 'broken' } } };
  assert.throws(() => order(unreverted, byClass), /db-1 is not healthy/);
});

test('an unfinished member that the operator has already removed causes no refusal', () => {
  const configuration = configurationOf(2);
  const replacing = { name: 'db-2', memberID: '3', incarnation: 'i2', since };
  const changes = { status: { replacing }, observed: { configuration }, instances: { 2: unbound(2, 'broken') } };
  assert.equal(order(changes, named('db-1')), 'db-2 db-1');
});

const outdated = { 2: { pod: podOf(2, { templateHash: 'before' }) } };
const manual = { updateStrategy: { type: 'Manual' } } as const;
const fixedSize = { kind: 'Present', name: 'standard', canExpand: false, provisioner: 'Present', volumes: [] } as const;
const staticClass = { ...fixedSize, provisioner: 'Absent' } as const;
const absentClass = { ...staticClass, kind: 'Absent', name: 'fast' } as const;
const large = Object.fromEntries([0, 1, 2].map((ordinal) => [ordinal, claim(ordinal, { capacityBytes: 2 * GIB })]));
const replacements = [
  ...Array.from({ length: 3 }, () => ({ name: 'db-1', at: since, isExempt: true })),
  ...Array.from({ length: 2 }, () => ({ name: 'db-2', at: since })),
];

const refusals: Readonly<Record<string, readonly [Changes, RegExp]>> = {
  'two voters': [{ spec: { replicas: 2 } }, /has 2 voters.*set spec.replicas to 3/],
  'no operator': [{ operator: { kind: 'Absent', why: 'no pod' } }, /no operator is running \(no pod\): start/],
  'a pause': [{ spec: { paused: true } }, /set spec.paused to false/],
  'disabled healing': [{ spec: { healing: { mode: 'Disabled' } } }, /set spec.healing.mode to Enabled/],
  'an unobserved spec': [{ status: { observedGeneration: 0 } }, /has not observed the latest spec/],
  'the bootstrap': [{ status: { hasFormed: false } }, /bootstrap is in progress/],
  'a restore': [{ status: { restore: { step: 'Verifying', since } } }, /restore is in progress/],
  'a hibernation': [{ status: { hibernation: { replicas: 3, readReplicas: 0 } } }, /is hibernating/],
  'a quorum recovery': [
    { status: { quorumRecovery: { nonce: 'n', survivors: ['db-0'], lost: [], step: 'Recovering', since } } },
    /quorum recovery is in progress/,
  ],
  "the operator's replacement of the same member": [
    { status: { replacing: { name: 'db-1', memberID: '2', incarnation: 'i1', since } } },
    /is replacing db-1: wait/,
  ],
  'a scale-down': [{ status: { target: { replicas: 5, readReplicas: 0, generation: 1 } } }, /is scaling/],
  'a scale-up': [{ spec: { replicas: 5 }, observed: { configuration: configurationOf(3) } }, /adding db-3 and db-4/],
  'another replacement': [
    { status: { replacing: { name: 'db-2', memberID: '3', incarnation: 'i2', since } } },
    /is replacing db-2: wait/,
  ],
  'a trial': [{ status: { rollout: { revision: 'r', trial: { member: 'db-2', since } } } }, /rollout is in progress/],
  'the time between two trials': [{ instances: outdated }, /rollout is in progress/],
  'a rollout that cannot finish': [
    { instances: outdated, status: { failedTemplate: { hash: 'next', reason: 'Error', message: 'typo' } } },
    /has failed \(typo\): revert or fix the spec$/,
  ],
  'a missing StatefulSet': [
    { observed: { sets: { Voters: null, Readers: null } } },
    /StatefulSet db is being recreated/,
  ],
  'an outdated pod, if a StatefulSet must be recreated': [
    { spec: { ...fast, ...manual }, instances: outdated },
    /proven pod template, and pod db-2 is outdated/,
  ],
  'a failed template, if a StatefulSet must be recreated': [
    { spec: fast, status: { failedTemplate: { hash: 'next', reason: 'Error', message: 'typo' } } },
    /proven pod template, and the new one has failed \(typo\)/,
  ],
  'a missing class': [{ storage: absentClass }, /StorageClass fast does not exist.*: correct spec/],
  'a missing class, also for an unhealthy member': [{ storage: absentClass, instances: { 1: down(1) } }, /not exist/],
  'a missing class, also if the volumes are not readable': [
    { storage: { ...absentClass, volumes: null } },
    /not exist/,
  ],
  'a missing class, also for a member without a claim': [
    { storage: absentClass, instances: { 1: { volume: null, pod: null, report: null } } },
    /not exist/,
  ],
  'no spare volume': [
    { storage: staticClass },
    /no provisioner.*: create a PersistentVolume; .*delete claim data-db-1,/,
  ],
  "a spare volume that is reserved for another's claim": [
    { storage: { ...staticClass, volumes: [spare('1Gi', { claimRef: { namespace: 'apps', name: 'data-db-2' } })] } },
    /no Available PersistentVolume/,
  ],
  'a spare volume that is smaller than the others': [
    { storage: { ...staticClass, volumes: [spare('3Gi'), spare('1Gi')] }, instances: large },
    /have 1Gi, less than/,
  ],
  'a spare volume that is smaller than the claim': [
    { storage: { ...staticClass, volumes: [spare('1023Mi')] } },
    /no Available PersistentVolume of 1Gi/,
  ],
  'smaller volumes': [
    { storage: fixedSize, instances: large },
    /have 1Gi, less than today's 2Gi.*raise spec.storage.size/,
  ],
  'smaller volumes of an unreadable class': [
    { storage: { kind: 'NotKnown', name: null }, instances: large },
    /less than/,
  ],
  'the replacement limit': [{ status: { replacements } }, /may not replace db-1 yet/],
  'an unhealthy voter': [{ instances: { 2: down(2) } }, /db-2 is not healthy/],
  'a second deleted claim': [
    { instances: { 1: claim(1, { isTerminating: true }), 2: claim(2, { isTerminating: true }) } },
    /depends on volumes data-db-1 and data-db-2, .*delete pod db-1 /,
  ],
};

for (const [name, [changes, expected]] of Object.entries(refusals))
  test(`refuses because of ${name}`, () => assert.throws(() => order(changes, named('db-1')), expected));

test('refuses because the RaftCluster is being deleted', () => {
  const situation = situationOf();
  const { view } = situation;
  const cluster = { ...view.cluster, metadata: { ...view.cluster.metadata, deletionTimestamp: since } };
  assert.throws(() => makePlan({ ...situation, view: { ...view, cluster } }, named('db-1')), /is being deleted/);
});

test('a volume with data but without a member is deleted only by name', () => {
  const changes = { spec: fast, observed: { configuration: configurationOf(2) } };
  assert.throws(() => order(changes, byClass), /adding db-2/);
  assert.equal(order(changes, named('db-2')), 'sets db-2');
});

test('all refusals are listed at once', () => {
  const changes: Changes = { spec: { paused: true, healing: { mode: 'Disabled' } }, instances: { 2: down(2) } };
  assert.throws(() => order(changes, named('db-1')), /nothing was changed:\n- .*paused.*\n- healing.*\n- voter db-2/);
});

test('a failed voter precedes a serving member with a deleted claim, which could not stop without it', () => {
  const changes = { spec: { replicas: 5 }, instances: { 1: claim(1, { isTerminating: true }), 2: down(2) } };
  assert.equal(order(changes, named('db-2')), 'db-2 db-1');
});

test('at the replacement limit, a member can still be replaced on request', () => {
  const counted = ['db-0', 'db-2'].map((name) => ({ name, at: since }));
  assert.equal(order({ status: { replacements: counted } }, named('db-1')), 'db-1');
  assert.equal(order({ status: { replacements: counted }, instances: { 1: down(1) } }, named('db-1')), 'db-1');
});

test('a run that would stop halfway does not start', () => {
  const changes = { spec: { replicas: 5 }, instances: { 3: down(3), 4: down(4) } };
  assert.equal(order(changes, named('db-3')), 'db-3');
  assert.equal(order(changes, named('db-1', 'db-3', 'db-4')), 'db-3 db-4 db-1');
  assert.throws(() => order(changes, named('db-1', 'db-3')), /db-4 is not healthy/);
});

test('new volumes may start smaller if they expand, or if the spec or a static volume has the size', () => {
  assert.equal(order({ instances: large }, named('db-1')), 'db-1');
  const spec = { storage: { size: '2Gi' } };
  assert.equal(order({ spec, storage: fixedSize, instances: large }, named('db-1')), 'sets db-1');
  const storage = { ...staticClass, kind: 'Absent', volumes: [spare('2Gi')] } as const;
  assert.equal(order({ storage, instances: large }, named('db-1')), 'db-1');
});

test('a rollout that restarts nothing now blocks no replacement, and keeps its StatefulSet', () => {
  const spec = { storage: { size: '2Gi' } };
  assert.equal(order({ spec: { ...spec, ...manual }, instances: outdated }, named('db-1')), 'db-1');
  assert.equal(order({ spec, instances: { ...outdated, 1: down(1) } }, named('db-1')), 'db-1');
});

test('a StatefulSet is recreated if its claim template lacks a label of the spec', () => {
  const spec = { storage: { claimLabels: { team: 'a' } } };
  assert.equal(order({ spec }, named('db-1')), 'sets db-1');
  assert.equal(order({ spec, template: { labels: { team: 'a' } } }, named('db-1')), 'db-1');
});

test('a check that the user may not make becomes a warning', () => {
  const situation = situationOf({ operator: { kind: 'Unknown' }, storage: { kind: 'NotKnown', name: null } });
  assert.equal(makePlan(situation, named('db-1'))!.warnings.length, 2);
});

test('a missing volume is only a warning if one may still appear, or if the data is already given up', () => {
  const disk = spare('1Gi', { persistentVolumeReclaimPolicy: 'Delete' });
  const annotations = { 'pv.kubernetes.io/provisioned-by': 'local-volume-provisioner' };
  const own = { ...disk, metadata: { ...disk.metadata, annotations }, status: { phase: 'Bound' } };
  const recycled = {
    storage: { ...staticClass, volumes: [own] },
    instances: { 1: claim(1, { diskName: own.metadata.name }) },
  };
  const deleted = { ...large, 1: claim(1, { isTerminating: true, capacityBytes: 2 * GIB }) };
  const cases: readonly Changes[] = [
    recycled,
    { storage: { ...staticClass, volumes: null } },
    { storage: staticClass, instances: { 1: down(1) } },
    { storage: { ...staticClass, kind: 'Absent' }, instances: { 1: down(1) } },
    { storage: staticClass, instances: deleted },
    { storage: absentClass, instances: deleted },
  ];
  for (const changes of cases) assert.equal(makePlan(situationOf(changes), named('db-1'))!.warnings.length, 1);
  assert.throws(() => order(recycled, named('db-2')), /no Available PersistentVolume/);
});

test('the refusal for a missing volume advises deleting the claim only if no other check objects', () => {
  const replacing = { name: 'db-2', memberID: '3', incarnation: 'i2', since };
  const unsafe: readonly Changes[] = [
    { instances: { 2: down(2) } },
    { status: { replacing } },
    { spec: { paused: true } },
  ];
  for (const changes of unsafe) {
    assert.throws(
      () => order({ ...changes, storage: staticClass }, named('db-1')),
      ({ message }: Error) => message.includes('create a PersistentVolume') && !message.includes('delete claim'),
    );
  }
});

test("the refusal for a joining voter does not advise replacing another cluster's data", () => {
  const status = reportedStatusOf(2, { state: 'Parked', reason: 'ForeignCluster' });
  const foreign = [
    { report: { kind: 'Responded', status } } as const,
    { ...down(2), ...claim(2, { clusterId: 'another' }) },
    { ...down(2), ...claim(2, { otherApplication: 'etcd', incarnation: null, clusterId: null }) },
  ];
  for (const instance of foreign) {
    const changes = { observed: { configuration: configurationOf(2) }, instances: { 2: instance } };
    assert.throws(() => order(changes, named('db-1')), /adding db-2 as a voter: .*status\.plan$/m);
  }
});

test('a spare volume serves one member, and the others get a warning', () => {
  const situation = situationOf({ storage: { ...staticClass, volumes: [spare('1Gi')] } });
  const { warnings } = makePlan(situation, named('db-0', 'db-1', 'db-2'))!;
  assert.deepEqual(
    warnings.map((warning) => warning.match(/db-\d/)?.[0]),
    ['db-2', 'db-0'],
  );
});

test("the plan names a new claim's final size, which does not depend on the replaced volume", () => {
  const sizeIn = (changes: Changes) =>
    /the new claim has (.*) and/.exec(makePlan(situationOf(changes), named('db-1'))!.lines.at(-1)!)![1];
  const beyondSpec = '2Gi, which exceeds spec.storage.size (1Gi),';
  assert.equal(sizeIn({ instances: { ...large, 1: claim(1) } }), beyondSpec);
  assert.equal(sizeIn({ instances: { 1: large[1]! } }), '1Gi');
  assert.equal(sizeIn({ status: { volumeGrowth: { size: '2Gi', at: since } } }), beyondSpec);
  assert.equal(sizeIn({ template: { requestedBytes: 2 * GIB } }), beyondSpec);
  assert.equal(sizeIn({ storage: { ...staticClass, volumes: [spare('2Gi')] } }), beyondSpec);
  assert.equal(sizeIn({ storage: fixedSize, instances: { ...large, 1: claim(1) } }), '1Gi');
});

test('a run that only recreates a StatefulSet does not wait for a joining voter', () => {
  const joining = { observed: { configuration: configurationOf(2) }, template: { className: 'fast' } };
  assert.equal(order(joining, byClass), 'sets');
  assert.throws(() => order(joining, named('db-1')), /adding db-2 as a voter: .*"replace db db-2"/);
  assert.throws(() => order({ ...joining, spec: { paused: true } }, byClass), /paused/);
});

test('a member that runs without a claim is replaced only by name', () => {
  assert.equal(order({ template: { className: 'fast' }, instances: { 1: { volume: null } } }, byClass), 'sets');
});

test('a rollback returns to the class of the members, not to that of a claim without data', () => {
  const previousIn = (changes: Changes) => makePlan(situationOf(changes), named('db-1'))!.previousClassName;
  assert.equal(previousIn({ spec: fast }), 'standard');
  assert.equal(previousIn({ template: { className: 'fast' }, instances: { 1: unbound(1, 'fast') } }), null);
  const storage = { kind: 'NotKnown', name: null } as const;
  assert.equal(previousIn({ storage }), null);
  assert.equal(previousIn({ storage, template: { className: 'standard' } }), 'standard');
});
