import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterStatus } from '../../api/types.ts';
import { trimPersistentVolume } from '../../cache/trim-objects.ts';
import type { Node, PersistentVolume, StorageClass } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import { nodeView } from '../pods/pod-view.ts';
import { clusterOf, instanceOf, podOf, volumeOf, votersSet } from '../testing/healthy.ts';
import { createNode } from '../testing/nodes.ts';
import type { ObservedInstance, SuccessorNeed } from '../types.ts';
import { ZONE } from './spare-nodes.ts';
import { findSuccessorNeed, type Inventory } from './successor.ts';

const HOST = 'kubernetes.io/hostname';
/** Only the dead node has this label. */
const DRIVER = 'example.com/storage';
const meta = (name: string) => ({ name, uid: name, resourceVersion: '1' });

function createVolume(node: string, spec: PersistentVolume['spec'] = {}, key = HOST): Stored<PersistentVolume> {
  const required = { nodeSelectorTerms: [{ matchExpressions: [{ key, operator: 'In', values: [node] }] }] };
  const usual = { storageClassName: 'local', capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'] };
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: meta(`on-${node}`),
    spec: { ...usual, nodeAffinity: { required }, ...spec },
    status: { phase: 'Available' },
  };
}

const staticClass: Stored<StorageClass> = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { ...meta('local'), annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  provisioner: 'kubernetes.io/no-provisioner',
  volumeBindingMode: 'WaitForFirstConsumer',
};
const dynamicClass = { ...staticClass, provisioner: 'topolvm.io' };
const withProvisioner = (provisioner: string) => ({ classes: [{ ...staticClass, provisioner }] });

function createBoundVolume(provisioner: string): Inventory['volumes'][number] {
  const metadata = { ...meta('bound'), annotations: { 'pv.kubernetes.io/provisioned-by': provisioner } };
  return { ...createVolume('n1'), metadata, status: { phase: 'Bound' } };
}

type Situation = Partial<Inventory> & {
  /** One character for the zone of each node, or `-` for none. The voters' nodes precede the space. */
  readonly zones?: string;
  readonly spares?: Inventory['volumes'];
  readonly instance?: Partial<ObservedInstance>;
  readonly neighbor?: Partial<ObservedInstance>;
};

/** The first voter's node is dead. By default, n3 is spare and has a static volume. */
function findNeed({ zones = '--- -', spares = [createVolume('n3')], instance, neighbor, ...change }: Situation) {
  const nodes = zones
    .replace(' ', '')
    .split('')
    .map((zone, index): Stored<Node> => {
      const name = `n${index}`;
      const status = {
        allocatable: { cpu: '2', memory: '2Gi' },
        conditions: index === 0 ? [] : [{ type: 'Ready', status: 'True' }],
      };
      const labels = { [HOST]: name, ...(index === 0 && { [DRIVER]: name }), ...(zone !== '-' && { [ZONE]: zone }) };
      return { ...createNode(name, zone, { status }), metadata: { ...meta(name), labels } };
    });
  const instances = nodes.slice(0, zones.indexOf(' ')).map((node, ordinal) => {
    const pod = podOf(ordinal, { node: nodeView(node.metadata.name, node) });
    return instanceOf(ordinal, {
      pod,
      volume: volumeOf(ordinal, { diskName: ordinal === 0 ? 'on-n0' : 'other' }),
      ...[instance, neighbor][ordinal],
    });
  });
  const volumes = [createVolume('n0'), ...spares].map(trimPersistentVolume);
  const cluster = clusterOf({ replicas: instances.length });
  return findSuccessorNeed(instances[0]!, {
    cluster,
    sets: { Voters: votersSet, Readers: null },
    instances,
    nodes,
    volumes,
    classes: [staticClass],
    clusters: [],
    ...change,
  });
}

const provisioned = (zones: string): Situation => ({ zones, spares: [], classes: [dynamicClass] });
const spareWith = (spec: PersistentVolume['spec']): Situation => ({ spares: [createVolume('n3', spec)] });
const beside = (uid: string, status: RaftClusterStatus): Situation => ({
  clusters: [{ ...clusterOf({}, status), metadata: meta(uid) }],
});
const lost: RaftClusterStatus = {
  members: [{ name: 'x-0', role: 'Follower', ready: false, noContact: { term: 1, since: '' } }],
};
const replacing = { name: 'x-0', memberID: '1', incarnation: '', since: '' };
const immediate = { classes: [{ ...staticClass, volumeBindingMode: 'Immediate' }] };
const claimRef = { namespace: 'apps', name: 'data-db-0' };
const allowedTopologies = [{ matchLabelExpressions: [{ key: ZONE, values: ['a', 'b', 'c'] }] }];

const sharedBy = (operator: string, ...values: string[]): Situation => {
  const required = { nodeSelectorTerms: [{ matchExpressions: [{ key: HOST, operator, values }] }] };
  return { zones: '--- ', volumes: [createVolume('n0', { nodeAffinity: { required } })] };
};
const eagerZonal = {
  classes: [{ ...dynamicClass, volumeBindingMode: 'Immediate' }],
  volumes: [{ ...createVolume('a', {}, ZONE), metadata: meta('on-n0') }],
};
const unspread = clusterOf({ scheduling: { defaults: 'Required', topologySpreadConstraints: [] } });

const movedToSlow = clusterOf({ storage: { storageClassName: 'slow' } });
const rivalOnSlow = { ...movedToSlow, status: lost, metadata: { ...meta('a'), namespace: 'apps' } };
const rivalVolume = createVolume('n1', { claimRef: { namespace: 'apps', name: 'data-x-0', uid: 'claim' } });
const rivalWithVolume = (phase: 'Bound' | 'Released'): Situation => ({
  clusters: [rivalOnSlow],
  spares: [createVolume('n3'), { ...rivalVolume, status: { phase } }],
});
const templateWith = (claimClass: string): Situation => ({
  sets: { Voters: { ...votersSet, claimClass }, Readers: null },
});

const cases: Readonly<Record<string, readonly [Situation, SuccessorNeed | null]>> = {
  'a spare node and volume': [{}, null],
  'a movable disk and no spare node': [{ zones: '--- ', volumes: [createVolume('n0', { nodeAffinity: {} })] }, null],
  'a disk for any node': [sharedBy('Exists'), null],
  'a disk that lists every node': [sharedBy('In', 'n0', 'n1', 'n2'), null],
  'a disk that lists some nodes': [sharedBy('In', 'n0', 'n1'), 'NodeWithoutVoter'],
  'a local disk and no spare node': [provisioned('--- '), 'NodeWithoutVoter'],
  'a read replica and no spare node': [{ ...provisioned('--- '), instance: { set: 'Readers' } }, null],
  'a spare node that another successor will take': [
    { ...provisioned('----- -'), neighbor: { volume: null } },
    'NodeWithoutVoter',
  ],
  'a small spare node': [{ cluster: clusterOf({ resources: { requests: { memory: '8Gi' } } }) }, 'LargerNode'],
  'unreadable nodes': [{ nodes: [] }, 'AllowedNode'],
  'unreadable volumes': [{ volumes: [] }, 'StorageInformation'],
  'unreadable classes': [{ classes: 'NotKnown' }, 'StorageInformation'],

  'a spare in its own zone': [provisioned('abc a'), null],
  'a spare in a fourth zone': [provisioned('abc d'), null],
  "a spare in another voter's zone": [provisioned('abc b'), 'ZoneWithoutQuorum'],
  'Required, no spread, and an unsafe spare': [{ ...provisioned('abc ab'), cluster: unspread }, 'ZoneSpread'],
  'a spare in an unknown zone': [provisioned('abc -'), 'ZoneWithoutQuorum'],
  'a voter in an unknown zone': [provisioned('a-c b'), 'ZoneWithoutQuorum'],
  'a spare in the zone that has the quorum': [provisioned('abb b'), null],
  'a spare in a zone with one of five voters': [provisioned('aabbc c'), null],
  'a spare in a zone with two of five voters': [provisioned('aabbc b'), 'ZoneWithoutQuorum'],

  "a spare outside the provisioner's zones": [
    { zones: 'abc d', classes: [{ ...dynamicClass, allowedTopologies }] },
    'Volume',
  ],
  "a spare inside the provisioner's zones": [
    { zones: 'abc a', classes: [{ ...dynamicClass, allowedTopologies }] },
    null,
  ],
  'a spare without the driver': [{ classes: [dynamicClass], volumes: [createVolume('n0', {}, DRIVER)] }, 'Volume'],
  'a placeholder provisioner': [{ ...withProvisioner('manual'), spares: [createBoundVolume('nfs')] }, 'Volume'],
  'a placeholder provisioner and a spare volume': [withProvisioner('manual'), null],
  'a bare provisioner that has created a volume': [
    { ...withProvisioner('nfs'), spares: [createBoundVolume('nfs')] },
    null,
  ],
  'a provisioner with a slash': [{ ...withProvisioner('example/nfs'), spares: [] }, null],
  'no default class': [{ classes: [{ ...dynamicClass, metadata: meta('local') }] }, 'Volume'],
  "a volume only on a voter's node": [{ spares: [createVolume('n1')] }, 'Volume'],
  'a volume only in an unsafe zone': [{ zones: 'abc ba' }, 'Volume'],
  'a released volume': [{ spares: [{ ...createVolume('n3'), status: { phase: 'Released' } }] }, 'Volume'],
  'a deleted volume': [
    { spares: [{ ...createVolume('n3'), metadata: { ...meta('pv'), deletionTimestamp: 'now' } }] },
    'Volume',
  ],
  'a volume that was just bound': [{ neighbor: { volume: volumeOf(1, { diskName: 'on-n3' }) } }, 'Volume'],
  'a small volume': [spareWith({ capacity: { storage: '1G' } }), 'Volume'],
  'a volume of another class': [spareWith({ storageClassName: 'slow' }), 'Volume'],
  'a new class in the spec, and none in the template': [{ cluster: movedToSlow }, null],
  "a volume of the template's class": [{ ...templateWith('slow'), ...spareWith({ storageClassName: 'slow' }) }, null],
  "a volume of the spec's class only": [
    { cluster: movedToSlow, ...templateWith('local'), ...spareWith({ storageClassName: 'slow' }) },
    'Volume',
  ],
  "a volume of the spec's class, and no StatefulSet": [
    { cluster: movedToSlow, sets: { Voters: null, Readers: null }, ...spareWith({ storageClassName: 'slow' }) },
    null,
  ],
  'a block volume': [spareWith({ volumeMode: 'Block' }), 'Volume'],
  'a read-only volume': [spareWith({ accessModes: ['ReadOnlyMany'] }), 'Volume'],
  'a volume reserved for another claim': [spareWith({ claimRef: { ...claimRef, name: 'other' } }), 'Volume'],
  'a volume reserved for its claim': [spareWith({ claimRef }), null],
  'immediate provisioning in any zone': [{ ...eagerZonal, zones: 'abc a' }, 'DelayedBinding'],
  'immediate provisioning in the only zone': [{ ...eagerZonal, zones: 'aaa a' }, null],
  'immediate binding to the only volume': [immediate, null],
  'immediate binding to any volume': [
    { ...immediate, spares: [createVolume('n1'), createVolume('n3')] },
    'DelayedBinding',
  ],

  'a lost member in a cluster with precedence': [beside('a', lost), 'UncontestedVolume'],
  'a lost member in a cluster without precedence': [beside('z', lost), null],
  'a replacement in another cluster': [beside('z', { replacing }), 'UncontestedVolume'],
  'a rival and a reserved volume': [{ ...beside('a', lost), ...spareWith({ claimRef }) }, null],
  'a lost member in a paused cluster': [
    { clusters: [{ ...clusterOf({ paused: true }, lost), metadata: meta('a') }] },
    null,
  ],
  'a lost member in a cluster of another class': [{ clusters: [rivalOnSlow] }, null],
  'a lost member in a cluster that has only changed its spec': [rivalWithVolume('Bound'), 'UncontestedVolume'],
  'a lost member in a cluster that has left the class': [rivalWithVolume('Released'), null],
  'its own replacement': [beside('cluster-uid', { replacing }), null],
};

for (const [name, [situation, need]] of Object.entries(cases))
  test(`with ${name}, the successor lacks ${need ?? 'nothing'}`, () => assert.equal(findNeed(situation), need));
